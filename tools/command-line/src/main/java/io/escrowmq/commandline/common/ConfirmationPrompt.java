package io.escrowmq.commandline.common;

import java.io.Console;

/** Asks for confirmation on the terminal before an irreversible action. */
public final class ConfirmationPrompt {

  private ConfirmationPrompt() {}

  /**
   * Prompts the user and returns only after a yes. Always fails without a terminal; scripts pass
   * {@code --yes} and skip the prompt.
   *
   * @param refusal the error message if the user does not confirm
   */
  @SuppressWarnings("SystemConsoleNull") // the signature allows null
  public static void require(String question, String refusal) {
    Console console = System.console();
    if (console == null
        || !console.isTerminal()
        || !"yes".equalsIgnoreCase(console.readLine("%s [yes/no] ", question))) {
      throw new CliException(ExitCode.FAILED, refusal, "Confirm, or pass --yes.");
    }
  }
}
