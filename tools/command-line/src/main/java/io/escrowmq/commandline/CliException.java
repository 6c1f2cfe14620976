package io.escrowmq.commandline;

import io.escrowmq.spi.storage.OwnCommand;

/** A command that did not work: its exit code, what happened, and what to do. */
public final class CliException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final String hint;

  /** With an {@link ExitCode}, and what to do: empty if nothing can be said. */
  public CliException(int exitCode, String message, String hint) {
    super(OwnCommand.in(message));
    this.exitCode = exitCode;
    this.hint = OwnCommand.in(hint);
  }

  int exitCode() {
    return exitCode;
  }

  String hint() {
    return hint;
  }
}
