package io.escrowmq.packaging;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;

/** Programs that a test runs to their end. */
final class Commands {

  private Commands() {}

  /** What a command printed, and its exit code. */
  record Run(int code, String printed) {}

  /** Runs a command with these variables beside those of the test. */
  static Run run(Map<String, String> variables, String... command)
      throws IOException, InterruptedException {
    ProcessBuilder builder = new ProcessBuilder(command).redirectErrorStream(true);
    // Tests must not reach the server of a developer's context.
    builder
        .environment()
        .put("XDG_CONFIG_HOME", Path.of("target", "config").toAbsolutePath().toString());
    builder.environment().remove("MQ_CONTEXT");
    builder.environment().putAll(variables);
    Process process = builder.start();
    process.getOutputStream().close();
    String printed = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    return new Run(process.waitFor(), printed);
  }

  /** Runs a command that has to succeed, and returns what it printed. */
  static String succeed(String... command) throws IOException, InterruptedException {
    Run run = run(Map.of(), command);
    assertThat(run.code()).as(String.join(" ", command) + ": " + run.printed()).isZero();
    return run.printed();
  }

  /** The JDK that runs the tests. */
  static Map<String, String> java() {
    return Map.of("MQ_JAVA_HOME", System.getProperty("java.home"));
  }

  /** The source tree: tests run in the folder of their module. */
  static Path tree() {
    return Path.of("..", "..").toAbsolutePath().normalize();
  }
}
