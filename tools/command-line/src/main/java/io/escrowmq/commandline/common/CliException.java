package io.escrowmq.commandline.common;

import io.escrowmq.spi.storage.OwnCommand;

/** Thrown when a command fails. Carries the exit code, a message and a hint. */
public final class CliException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final String hint;

  /** Creates an exception with an {@link ExitCode} and a hint, which may be empty. */
  public CliException(int exitCode, String message, String hint) {
    super(OwnCommand.in(message));
    this.exitCode = exitCode;
    this.hint = OwnCommand.in(hint);
  }

  public int exitCode() {
    return exitCode;
  }

  public String hint() {
    return hint;
  }
}
