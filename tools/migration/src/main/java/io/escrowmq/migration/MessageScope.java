package io.escrowmq.migration;

/** Selects the messages of a queue that the first run copies. Later runs continue from there. */
enum MessageScope {
  /** From the lowest committed offset of any group; all messages if no group has committed. */
  UNCONSUMED,
  /** Everything that the source still has. */
  ALL,
  /** Only messages that arrive after the first run. */
  NONE
}
