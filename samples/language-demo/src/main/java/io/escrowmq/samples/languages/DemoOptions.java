package io.escrowmq.samples.languages;

import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.UsageException;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;

/**
 * The command line options.
 *
 * @param interpreter the program that runs the script
 * @param script the sample's main file
 * @param settings further server settings, as {@code --key=value}
 * @param kills how often each bank and the server are killed
 * @param keep whether to leave the server's data and the logs on disk
 */
record DemoOptions(
    Path serverJar,
    String interpreter,
    Path script,
    List<String> settings,
    int kills,
    boolean keep) {

  static final String USAGE =
      """
      Usage: ./mq demo --python [options]
             ./mq demo --node [options]

      Two banks on a throw-away PostgreSQL pay each other and share sagas. The demo kills the banks and the server,
      and counts the money. Missing libraries are installed in the sample's folder; MQ_PYTHON chooses the Python.

        --kills N        how often each bank and the server are killed, 1 to 100 (default: 2)
        --storage TYPE   storage engine of the server (default: commitlog)
        --set KEY=VALUE  any setting of the server, for example --set storage.durability=written; repeatable
        --keep           keep the server's data and the logs, and say where they are
        --help           this text

      Exit status: 0 the money was conserved; 1 it was not, or the demo could not finish; 2 the command line is wrong.
      """;

  private static final int DEFAULT_KILLS = 2;
  private static final int MAX_KILLS = 100;

  static DemoOptions parse(List<String> arguments) throws UsageException {
    DemoArguments given =
        DemoArguments.of(arguments, Set.of("--python", "--node"), Set.of("--samples", "--kills"));
    boolean python = given.has("--python");
    if (python == given.has("--node")) {
      throw new UsageException("Choose either --python or --node.");
    }
    return new DemoOptions(
        given
            .serverJar()
            .orElseThrow(
                () -> new UsageException("--server-jar is required: it names the server's jar.")),
        python ? System.getenv().getOrDefault("MQ_PYTHON", "python3") : "node",
        Path.of(
            given.value("--samples").orElse("samples"),
            python ? "python-bank/bank.py" : "node-bank/bank.js"),
        given.settings(),
        (int) given.number("--kills", DEFAULT_KILLS, 1, MAX_KILLS),
        given.has("--keep"));
  }
}
