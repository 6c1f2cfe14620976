package io.escrowmq.commandline;

import java.io.Console;

/** Asks on a terminal before something is done that cannot be undone. */
final class Confirmation {

  private Confirmation() {}

  /**
   * Asks, and goes on only after a yes. Without a terminal nobody can say it: a script has the
   * option {@code --yes}, and does not come here.
   *
   * @param refusal what has not happened otherwise
   */
  @SuppressWarnings("SystemConsoleNull") // its signature allows null
  static void require(String question, String refusal) {
    Console console = System.console();
    if (console == null
        || !console.isTerminal()
        || !"yes".equalsIgnoreCase(console.readLine("%s [yes/no] ", question))) {
      throw new CliException(ExitCode.FAILED, refusal, "Confirm, or pass --yes.");
    }
  }
}
