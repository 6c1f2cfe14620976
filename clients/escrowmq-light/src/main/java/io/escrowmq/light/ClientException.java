package io.escrowmq.light;

import io.escrowmq.light.internal.ProtocolCodes;
import org.jspecify.annotations.Nullable;

/** Thrown when a request to a server failed or its outcome is unknown. */
public final class ClientException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Kind kind;
  private final int code;

  /** The category of a failure, which determines how the caller can react. */
  public enum Kind {
    /**
     * The server rejected the request and would reject a retry; nothing changed. The exception
     * message says what to correct.
     */
    REFUSED,
    /**
     * No server accepted the request before the timeout; nothing changed. The request may be
     * retried.
     */
    UNAVAILABLE,
    /** This client has too many messages in flight; nothing was sent. Reduce the send rate. */
    BUSY,
    /**
     * The request may have taken effect. Resending the message may store it twice, unless it has an
     * {@link Outgoing#idempotencyKey}. A commit or rollback may safely be repeated.
     */
    OUTCOME_UNKNOWN,
    /**
     * The transaction has the opposite decision or its key is in use; or an idempotency key belongs
     * to a different message, or to a message that was stored and has since been deleted. Nothing
     * changed.
     */
    CONFLICT,
    /**
     * The request message is stored, but no reply arrived before the timeout. The request may still
     * be processed.
     */
    NO_REPLY
  }

  ClientException(Kind kind, int code, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
    this.code = code;
  }

  ClientException(Kind kind, String message, @Nullable Throwable cause) {
    this(kind, ProtocolCodes.NONE, message, cause);
  }

  ClientException(Kind kind, String message) {
    this(kind, message, null);
  }

  /**
   * Returns the protocol code of the last error response, or {@link ProtocolCodes#NONE} if there
   * was none.
   */
  int code() {
    return code;
  }

  /** Returns the category of this failure. */
  public Kind kind() {
    return kind;
  }
}
