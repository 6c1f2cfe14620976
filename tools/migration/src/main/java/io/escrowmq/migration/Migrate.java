package io.escrowmq.migration;

import io.escrowmq.commandline.Cli;
import java.io.PrintWriter;

/** The main class of {@code ./mq migrate}. */
public final class Migrate {

  private Migrate() {}

  public static void main(String[] args) {
    int code =
        Cli.run(
            new MigrateCommand(System.getenv()),
            new PrintWriter(System.out, true, System.out.charset()),
            new PrintWriter(System.err, true, System.err.charset()),
            args);
    // Exit explicitly, because the RocketMQ client's threads would keep the process alive for a
    // while.
    System.exit(code);
  }
}
