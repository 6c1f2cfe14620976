package io.escrowmq.tx.requests;

/**
 * The reason why a transaction gets no more check-backs. The codes are stored and must never be
 * changed or reused.
 */
public enum ParkReason {
  /**
   * All check-backs that the policy allows reached a producer, and none was answered with a
   * decision.
   */
  CHECKS_USED_UP(1),
  /** The transaction is older than the policy's maximum age. */
  TOO_OLD(2);

  private final int code;

  ParkReason(int code) {
    this.code = code;
  }

  public int code() {
    return code;
  }

  public static ParkReason ofCode(int code) {
    for (ParkReason reason : values()) {
      if (reason.code == code) {
        return reason;
      }
    }
    throw new IllegalArgumentException("unknown park reason code " + code);
  }
}
