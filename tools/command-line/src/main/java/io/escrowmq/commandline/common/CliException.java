package io.escrowmq.commandline.common;

import io.escrowmq.spi.storage.OwnCommand;

/** Thrown when a command fails. Carries the exit code, a message and a hint. */
public final class CliException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int exitCode;
  private final String hint;
  private final int httpStatus;
  private final String errorCode;

  /** Creates an exception with an {@link ExitCode} and a hint, which may be empty. */
  public CliException(int exitCode, String message, String hint) {
    this(exitCode, message, hint, 0, "");
  }

  /** Creates an exception with the failure that caused it. */
  public CliException(int exitCode, String message, String hint, Throwable cause) {
    this(exitCode, message, hint);
    initCause(cause);
  }

  private CliException(
      int exitCode, String message, String hint, int httpStatus, String errorCode) {
    super(OwnCommand.in(message));
    this.exitCode = exitCode;
    this.hint = OwnCommand.in(hint);
    this.httpStatus = httpStatus;
    this.errorCode = errorCode;
  }

  /** Returns the exception for invalid options or input. */
  public static CliException usage(String message, String hint) {
    return new CliException(ExitCode.USAGE, message, hint);
  }

  /** Returns the exception for a server's error response. */
  public static CliException ofResponse(int status, String code, String message, String hint) {
    return new CliException(ExitCode.ofHttpStatus(status), message, hint, status, code);
  }

  /** Returns the status of the server's response; 0 if the failure is not such a response. */
  public int httpStatus() {
    return httpStatus;
  }

  /**
   * Returns the error code in the server's response body, such as {@code BROKER_NEEDED}; empty if
   * there is none.
   */
  public String errorCode() {
    return errorCode;
  }

  public int exitCode() {
    return exitCode;
  }

  public String hint() {
    return hint;
  }
}
