package io.escrowmq.dev.ignite;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Runs an Ignite node that reports its readiness, and that exits with its parent process. */
final class IgniteNodeMain {
  /**
   * The file that appears in the working directory when the node has joined an initialized cluster.
   */
  static final String READY_FILE = "ready";

  private IgniteNodeMain() {}

  public static void main(String[] arguments) throws IOException, ReflectiveOperationException {
    var unused =
        ProcessHandle.current()
            .parent()
            .orElseThrow()
            .onExit()
            .thenRun(() -> Runtime.getRuntime().halt(1));
    // Reflection lets this module compile without Ignite. The method returns after the join.
    Class.forName("org.apache.ignite.internal.app.IgniteRunner")
        .getMethod("main", String[].class)
        .invoke(null, (Object) arguments);
    Files.createFile(Path.of(READY_FILE));
  }
}
