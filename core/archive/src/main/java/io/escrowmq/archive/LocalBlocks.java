package io.escrowmq.archive;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;

/**
 * Gives the uploader access to old messages that are no longer in the engine's log: the broker has
 * moved them into blocks in table rows, before their topic was archived. Thread-safe.
 */
@FunctionalInterface
public interface LocalBlocks {
  LocalBlocks NONE = (engine, _) -> engine;

  /** Returns the engine's log, extended by the blocks of a queue if these can be archived. */
  MessageLog extend(MessageLog engine, QueueId queue);
}
