package io.escrowmq.client;

/** Thrown when a transaction request fails. */
public final class EscrowException extends Exception {

  private static final long serialVersionUID = 1L;

  private final Kind kind;

  EscrowException(Kind kind, String message) {
    super(message);
    this.kind = kind;
  }

  EscrowException(Kind kind, String message, Throwable cause) {
    super(message, cause);
    this.kind = kind;
  }

  /** Returns the machine-readable reason for the failure. */
  public Kind kind() {
    return kind;
  }

  /** The reasons for a failure. */
  public enum Kind {
    /**
     * No attempt got a response that reveals the outcome. If the request was a commit or rollback
     * that the server did not receive, the server calls the {@link CheckListener}.
     */
    OUTCOME_UNKNOWN,
    /** The server rejected the request; nothing changed. */
    REFUSED,
    /** The transaction was already decided differently; nothing changed. */
    CONFLICT,
    /**
     * The transaction is already decided, so its key cannot be opened again and no message can be
     * added.
     */
    DECIDED,
    /** The server does not know the transaction. */
    NOT_FOUND,
    /**
     * The topic, or the queue for the ordering key, is not on the broker that holds the
     * transaction.
     */
    OTHER_BROKER
  }
}
