package io.escrowmq.commandline.common;

import java.io.Console;
import picocli.CommandLine.Option;

/**
 * The option {@code --yes}. Without the option, the user must confirm an irreversible action at a
 * prompt.
 */
public final class ConfirmationOption {

  @Option(names = "--yes", description = "Do not ask for confirmation")
  private boolean yes;

  /** Whether {@link #require} prompts, because {@code --yes} was not given. */
  public boolean prompts() {
    return !yes;
  }

  /**
   * Asks the user to confirm, unless {@code --yes} was given. Throws if the answer is not yes, or
   * if there is no terminal to ask on; that error quotes the question, which states the loss.
   *
   * @param refusal the error message if the user does not confirm
   */
  @SuppressWarnings("SystemConsoleNull") // System.console() may return null
  public void require(String question, String refusal) {
    if (yes) {
      return;
    }
    Console console = System.console();
    String hint =
        "This action needs confirmation: answer 'yes' at the prompt in a terminal, or pass --yes.";
    if (console == null || !console.isTerminal()) {
      throw new CliException(ExitCode.FAILED, refusal, hint + " The prompt is: " + question);
    }
    if (!"yes".equalsIgnoreCase(console.readLine("%s [yes/no] ", question))) {
      throw new CliException(ExitCode.FAILED, refusal, hint);
    }
  }
}
