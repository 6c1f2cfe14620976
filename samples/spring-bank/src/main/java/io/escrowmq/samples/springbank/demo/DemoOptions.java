package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoArguments;
import io.escrowmq.samples.demo.UsageException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The command line options.
 *
 * @param serverJar the server to start as a child process
 * @param java the {@code java} command that runs the two banks, 17 or newer
 * @param settings further server settings, as {@code --key=value}
 * @param modes the values of {@code escrowmq.client.transactions} that the debit bank uses in turn,
 *     one for each start
 * @param duration how long payments continue after the first transfer arrives; empty for until
 *     Ctrl-C
 * @param kills the minimum number of kills of each bank, however long that takes; 0 if the user
 *     kills them on the page
 * @param port the page's port, or 0 for a free one
 * @param restore whether the server's store is replaced with an older backup
 * @param keep whether to leave data and logs on disk
 */
record DemoOptions(
    Path serverJar,
    Path java,
    List<String> settings,
    List<String> modes,
    Optional<Duration> duration,
    int kills,
    int port,
    boolean restore,
    boolean keep) {

  static final String USAGE =
      """
      Usage: ./mq demo --spring [options]

      Moves money between two Spring Boot applications, kills each of them again and again, and counts the money.
      A page shows it while it happens.

        --page           leave killing to you: two buttons on the page; runs until Ctrl-C, or for --seconds
        --restore        first replace the server's store with an older backup, while money moves; needs the mode
                         outbox (the default then), and commitlog or rocksdb
        --port N         port of the page on this machine (default: a free one)
        --seconds N      how long money is moved at least, 1 to 86400 (default: 30)
        --kills N        how often each bank is killed at least, 1 to 1000 (default: 2)
        --mode MODE      how the debit bank's messages join its transactions: outbox, half, or both (default), which
                         changes between the two at each restart
        --storage TYPE   storage engine of the server: commitlog (default) or rocksdb, with the banks on H2;
                         or jdbc: all on one PostgreSQL
        --set KEY=VALUE  any setting of the server, for example --set storage.durability=written; repeatable
        --java PATH      the java command that runs the two banks, 17 or newer (default: the one of the demo)
        --keep           keep data and logs, and say where they are
        --help           this text

      Exit status: 0 the money was conserved; 1 it was not, or the demo could not finish; 2 the command line is wrong.
      """;

  private static final String JDBC_URL = "--escrowmq.storage.jdbc.url=";
  private static final String STORAGE_TYPE = "--escrowmq.storage.type=";
  private static final int DEFAULT_SECONDS = 30;
  private static final int MAX_SECONDS = 86_400;
  private static final int DEFAULT_KILLS = 2;
  private static final int MAX_KILLS = 1_000;
  private static final int MAX_PORT = 65_535;

  /** Reads the command line. */
  static DemoOptions parse(List<String> arguments) throws UsageException {
    DemoArguments given =
        DemoArguments.of(
            arguments,
            Set.of("--page", "--restore"),
            Set.of("--port", "--seconds", "--kills", "--mode"));
    boolean byHand = given.has("--page");
    Duration duration =
        Duration.ofSeconds(given.number("--seconds", DEFAULT_SECONDS, 1, MAX_SECONDS));
    int kills = (int) given.number("--kills", DEFAULT_KILLS, 1, MAX_KILLS);
    List<String> settings = given.settings();
    if (engineIn(settings).equals("jdbc")
        && settings.stream().noneMatch(setting -> setting.startsWith(JDBC_URL))) {
      throw new UsageException("--storage jdbc needs a database: --set storage.jdbc.url=...");
    }
    return new DemoOptions(
        given
            .serverJar()
            .orElseThrow(
                () -> new UsageException("--server-jar is required: it names the server's jar.")),
        given.java(),
        settings,
        given.has("--restore") ? modesForRestore(given) : modes(given),
        byHand && !given.has("--seconds") ? Optional.empty() : Optional.of(duration),
        byHand ? 0 : kills,
        (int) given.number("--port", 0, 0, MAX_PORT),
        given.has("--restore"),
        given.has("--keep"));
  }

  /**
   * Returns the URL of the PostgreSQL that the server uses as its store, or empty if the server
   * uses another store.
   */
  Optional<String> postgres() {
    return postgresIn(settings);
  }

  private static Optional<String> postgresIn(List<String> settings) {
    return settings.stream()
        .filter(setting -> setting.startsWith(JDBC_URL + "jdbc:postgresql:"))
        .map(setting -> setting.substring(JDBC_URL.length()))
        .findFirst();
  }

  /** Returns the name of the server's storage engine. */
  String engine() {
    return engineIn(settings);
  }

  private static String engineIn(List<String> settings) {
    return settings.stream()
        .filter(setting -> setting.startsWith(STORAGE_TYPE))
        .map(setting -> setting.substring(STORAGE_TYPE.length()))
        .findFirst()
        .orElse("commitlog");
  }

  private static List<String> modesForRestore(DemoArguments given) throws UsageException {
    if (!given.value("--mode").orElse("outbox").equals("outbox")) {
      throw new UsageException(
          "--restore needs --mode outbox, because only the outbox keeps sent messages.");
    }
    if (!Set.of("commitlog", "rocksdb").contains(engineIn(given.settings()))) {
      throw new UsageException(
          "--restore replaces the data directory, and needs --storage commitlog or rocksdb.");
    }
    return List.of("outbox");
  }

  private static List<String> modes(DemoArguments given) throws UsageException {
    String mode = given.value("--mode").orElse("both");
    return switch (mode) {
      case "both" -> List.of("outbox", "half");
      case "outbox", "half" -> List.of(mode);
      default ->
          throw new UsageException("--mode: expected outbox, half or both, got '" + mode + "'.");
    };
  }
}
