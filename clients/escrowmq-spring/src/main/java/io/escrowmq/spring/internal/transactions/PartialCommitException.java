package io.escrowmq.spring.internal.transactions;

import java.util.Set;

/**
 * A listener has failed after something committed its transaction without the proxy's knowledge. A
 * retry would find the inbox row and skip the rest of the work, so a person must decide.
 */
public final class PartialCommitException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final transient Set<String> messageIds;

  public PartialCommitException(Throwable failure, Set<String> messageIds) {
    super(
        "a part of the listener's work is committed, because a procedure or the driver's own"
            + " connection has committed the transaction. Complete the work by hand, and remove that"
            + " commit. The failure: "
            + failure,
        failure);
    this.messageIds = messageIds;
  }

  /** Returns the ids of the messages whose inbox rows the commit has stored. */
  public Set<String> messageIds() {
    return messageIds;
  }
}
