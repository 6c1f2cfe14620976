package io.escrowmq.spi.storage;

/**
 * The kind of a hold, which determines how the hold is decided. The codes are stored, so never
 * change or reuse a code.
 */
public enum HoldKind {
  /** Released or discarded by a transaction's decision. Wake-ups trigger check-backs. */
  TRANSACTION(1),
  /** Released at its delivery time (delayed messages, retry backoff). */
  DELAY(2),
  /** A transaction that is no longer checked back automatically but can still be decided. */
  PARKED(3),
  /**
   * One message of a multi-message transaction. Decided with the transaction; has no wake-ups of
   * its own.
   */
  MEMBER(4);

  private final int code;

  HoldKind(int code) {
    this.code = code;
  }

  /** Stable number for storage, 1 to 127. */
  public int code() {
    return code;
  }

  /** The kind with the given stored number. */
  public static HoldKind ofCode(int code) {
    for (HoldKind kind : values()) {
      if (kind.code == code) {
        return kind;
      }
    }
    throw new IllegalArgumentException("unknown hold kind code " + code);
  }
}
