package io.escrowmq.light;

import io.escrowmq.light.internal.Codes;
import org.jspecify.annotations.Nullable;

/** Something that was asked of a server did not happen, or is not known to have happened. */
public final class ClientException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Kind kind;
  private final int code;

  /** What a program can do about it. */
  public enum Kind {
    /** The server said no, and would again; nothing changed. The message says what to correct. */
    REFUSED,
    /** No server took it in time; nothing changed. It may be tried again. */
    UNAVAILABLE,
    /** Too many messages of this client are unanswered; nothing was sent. Send more slowly. */
    BUSY,
    /**
     * It may have happened. To send the message again may store it twice, unless it has an {@link
     * Outgoing#idempotencyKey}. A decision may be repeated.
     */
    OUTCOME_UNKNOWN,
    /**
     * The transaction was decided otherwise, or its key is in use; or an idempotency key belongs to
     * another message, or to one that was stored and is deleted by now. Nothing changed.
     */
    CONFLICT,
    /** The request is stored, and no reply came in time. It may still be worked on. */
    NO_REPLY
  }

  ClientException(Kind kind, int code, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.kind = kind;
    this.code = code;
  }

  ClientException(Kind kind, String message, @Nullable Throwable cause) {
    this(kind, Codes.NONE, message, cause);
  }

  ClientException(Kind kind, String message) {
    this(kind, message, null);
  }

  /** The protocol's code of the last refusal; {@link Codes#NONE} if there was none. */
  int code() {
    return code;
  }

  /** Why, for programs. */
  public Kind kind() {
    return kind;
  }
}
