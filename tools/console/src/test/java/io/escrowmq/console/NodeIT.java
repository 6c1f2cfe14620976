package io.escrowmq.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;

/** Runs the checks that need Node.js: the JSDoc type check, and tests without a browser. */
final class NodeIT {

  private static final Path NODE = Path.of("src", "test", "node");
  private static final Path COMPILER =
      NODE.resolve(Path.of("node_modules", "typescript", "bin", "tsc"));

  @Test
  void typesFit() throws Exception {
    if (!Files.exists(COMPILER)) {
      leaveOut("the types of the console", "npm ci in tools/console/src/test/node");
    }
    run(COMPILER.toString(), "--project", Path.of("src", "types").toString());
  }

  @Test
  void scriptsDoWhatTheyShould() throws Exception {
    run(
        "--test",
        NODE.resolve("api.test.mjs").toString(),
        NODE.resolve("commands.test.mjs").toString(),
        NODE.resolve("input.test.mjs").toString(),
        NODE.resolve("series.test.mjs").toString(),
        NODE.resolve("sorting.test.mjs").toString(),
        NODE.resolve("syntax.test.mjs").toString(),
        NODE.resolve("use-api.test.mjs").toString(),
        NODE.resolve("live.test.mjs").toString());
  }

  private static void run(String... arguments) throws IOException, InterruptedException {
    boolean installed =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(folder -> Files.isExecutable(Path.of(folder, "node")));
    if (!installed) {
      leaveOut("the scripts of the console", "Node.js");
    }
    List<String> command = new ArrayList<>(List.of("node"));
    command.addAll(List.of(arguments));
    Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
    process.getOutputStream().close();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);
    assertThat(process.waitFor()).as(said).isZero();
  }

  /** {@code ./mq test} shows these lines at its end. */
  private static void leaveOut(String what, String missing) {
    System.out.println("left out: NodeIT (" + what + ") needs " + missing);
    Assumptions.abort("needs " + missing);
  }
}
