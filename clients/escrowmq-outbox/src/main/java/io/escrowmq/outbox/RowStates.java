package io.escrowmq.outbox;

/**
 * The values of the column {@code state}. Rows that wait for the same event have the same value, so
 * one index keeps them out of the scans for other rows.
 */
final class RowStates {
  /** The row has not been sent, except possibly to the sole broker that the lease names. */
  static final String NEW = "new";

  /**
   * Followed by the name of the only broker that may have stored the row. The column {@code reason}
   * has the layout that has chosen the broker.
   */
  static final String ASSIGNED = "broker:";

  /** Followed by the row's topic, which is temporarily unavailable. */
  static final String DEFERRED = "topic:";

  /** Followed by the key hash. The row waits for an operator. */
  static final String REJECTED = "rejected:";

  /** Followed by the key hash. The column {@code reason} has the operator's decision. */
  static final String RESOLVED = "resolved:";

  /** Followed by the key hash. An earlier row of that key is rejected or resolved. */
  static final String BLOCKED = "blocked:";

  static final String RESEND = "resend";
  static final String DISCARD = "discard";

  private RowStates() {}

  /** Returns the SQL condition that the state has one of the prefixes above. */
  static String startsWith(String prefix) {
    return "state like '" + prefix + "%'";
  }
}
