package io.escrowmq.broker.layouts;

import java.util.List;

/**
 * The reason why an ordered group does not yet receive a topic's messages from after a resize.
 *
 * @param layoutVersion the layout whose messages the group must finish first
 * @param shards the shards on which the reason applies
 * @param remaining the number of that layout's messages that the group has not finished
 */
public record ResizeWait(
    String topic, int layoutVersion, Reason reason, List<Integer> shards, long remaining) {

  /** The event for which the group waits. */
  public enum Reason {
    /** The group has not finished the earlier messages. */
    BACKLOG,
    /** Transactions from before the resize are undecided. */
    TRANSACTIONS,
    /** A shard has not applied the resize, or its tables cannot be read. */
    SHARD
  }
}
