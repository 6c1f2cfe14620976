package io.escrowmq.spi.protocol;

/** The reason why the broker rejected a request. Each protocol maps these codes to its own. */
public enum ErrorCode {
  TOPIC_NOT_FOUND(Kind.USER),
  GROUP_NOT_FOUND(Kind.USER),
  MESSAGE_ILLEGAL(Kind.USER),
  MESSAGE_NOT_FOUND(Kind.USER),
  INVALID_PARAMETER(Kind.USER),
  NO_PERMISSION(Kind.USER),
  ILLEGAL_OPERATION(Kind.USER),
  SUBSCRIPTION_NOT_FOUND(Kind.USER),
  SUBSCRIPTION_NOT_LATEST(Kind.USER),
  FILTER_INVALID(Kind.USER),
  CONSUMER_NOT_ONLINE(Kind.USER),
  TRANSACTION_DUPLICATE(Kind.USER),
  TRANSACTION_NOT_FOUND(Kind.USER),
  /** The transaction is decided and accepts no more messages. */
  TRANSACTION_DECIDED(Kind.USER),
  /** Too many requests are in flight; nothing changed. */
  OVERLOADED(Kind.RETRIABLE),
  /** A quota or the rate limit of a group is exceeded; nothing changed. */
  THROTTLED(Kind.RETRIABLE),
  /** The disk is full, or the topic has reached its backlog quota; nothing changed. */
  STORE_FULL(Kind.RETRIABLE),
  /**
   * The store is read-only or has failed. The outcome of the request is unknown unless the message
   * states otherwise.
   */
  STORE_UNAVAILABLE(Kind.FATAL),
  /** The broker is starting or shutting down. */
  NOT_SERVING(Kind.RETRIABLE),
  ADDRESS_IN_USE(Kind.FATAL),
  INTERNAL(Kind.FATAL),
  /**
   * The send names an outdated layout version, and must be routed again. Neither this attempt nor
   * an earlier one that the broker can recognize is stored, or will be.
   */
  STALE_LAYOUT(Kind.RETRIABLE);

  private final Kind kind;

  ErrorCode(Kind kind) {
    this.kind = kind;
  }

  /** Returns the category of the error. */
  public Kind kind() {
    return kind;
  }

  /** The category of an error, which determines the required reaction. */
  public enum Kind {
    /** Fix the request. */
    USER,
    /** Try again later. */
    RETRIABLE,
    /** An operator has to act. */
    FATAL
  }
}
