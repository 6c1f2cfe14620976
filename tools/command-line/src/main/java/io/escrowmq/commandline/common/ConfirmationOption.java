package io.escrowmq.commandline.common;

import java.io.Console;
import java.util.function.LongFunction;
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

  /**
   * Runs a confirmed change with the most messages that it may lose: the previewed number, or
   * {@link Long#MAX_VALUE} with {@code --yes}. The loss on a busy topic grows faster than a user
   * can answer, so a refusal leads to a question without a number.
   */
  public <T> T withLimit(long previewed, LongFunction<T> change) {
    try {
      return change.apply(yes ? Long.MAX_VALUE : previewed);
    } catch (CliException e) {
      if (yes || !e.errorCode().equals("MORE_THAN_EXPECTED")) {
        throw e;
      }
      require(e.getMessage() + ". Accept any number?", String.valueOf(e.getMessage()));
      return change.apply(Long.MAX_VALUE);
    }
  }
}
