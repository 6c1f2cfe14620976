package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.OwnCommand;
import org.jspecify.annotations.Nullable;

/**
 * Thrown when the broker rejects a request. Carries an error code for programs, and a message and a
 * remedy for users.
 */
public final class BrokerException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final ErrorCode code;
  private final String remedy;

  /**
   * Creates an exception.
   *
   * @param message the error and its reason
   * @param remedy the action that resolves the error
   */
  public BrokerException(ErrorCode code, String message, String remedy) {
    this(code, message, remedy, null);
  }

  /** Creates an exception with a cause. */
  public BrokerException(ErrorCode code, String message, String remedy, @Nullable Throwable cause) {
    super(message, cause);
    this.code = code;
    this.remedy = OwnCommand.in(remedy);
  }

  /** Returns the error code. */
  public ErrorCode code() {
    return code;
  }

  /** Returns the action that resolves the error; may be empty. */
  public String remedy() {
    return remedy;
  }

  /** Returns the message and the remedy, as shown to a client. */
  public String describe() {
    return remedy.isEmpty() ? getMessage() + "" : getMessage() + ". " + remedy;
  }
}
