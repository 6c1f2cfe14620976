package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Backs the server's store up and restores it, with the commands that an operator uses. */
final class ServerBackup {

  private static final String NAME = "demo";

  private final DemoOptions options;
  private final ServerProcess server;
  private final Path dataDirectory;

  ServerBackup(DemoOptions options, ServerProcess server, Path folder) {
    this.options = options;
    this.server = server;
    this.dataDirectory = folder.resolve(BankEnvironment.DATA_DIRECTORY);
  }

  void take() {
    mq("backup", "--server=" + server.http(), "--to=" + NAME);
  }

  /** Replaces the stopped server's data directory with the backup, and starts the server. */
  void restore() throws IOException {
    Files.move(dataDirectory, dataDirectory.resolveSibling("lost-server"));
    mq(
        "restore",
        "--from=" + Path.of(dataDirectory + "-backups", NAME),
        "--to=" + options.engine() + ":" + dataDirectory);
    try {
      server.restart();
    } catch (IllegalStateException e) {
      throw DemoFailure.ofServerStart(e);
    }
  }

  /** Returns the server's own report of the loss and the repair. */
  String recoveryEvents() {
    return mq("recovery", "list", "--server=" + server.http());
  }

  private String mq(String... words) {
    try {
      return ServerCommand.run(options.serverJar(), words);
    } catch (IllegalStateException e) {
      throw new DemoFailure(e.getMessage() + ".", "Read the command's output above.", e);
    }
  }
}
