package io.escrowmq.server.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the command line tool in a server's jar, as {@code ./mq} does. */
public final class ServerCommand {

  private ServerCommand() {}

  /**
   * Runs a command to completion. Its standard error goes to that of this process.
   *
   * @param words the arguments, such as {@code ddl}, {@code outbox}, {@code --vendor=postgresql}
   * @return the standard output
   * @throws IllegalStateException if the command fails
   */
  public static String run(Path jar, String... words) {
    List<String> command =
        new ArrayList<>(
            List.of(ServerProcess.JAVA, "-XX:TieredStopAtLevel=1", "-jar", jar.toString(), "cli"));
    command.addAll(List.of(words));
    try {
      Process process =
          new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start();
      String printed = new String(process.getInputStream().readAllBytes(), UTF_8);
      int status = process.waitFor();
      if (status != 0) {
        throw new IllegalStateException(
            "./mq " + String.join(" ", words) + " exited with status " + status);
      }
      return printed;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
