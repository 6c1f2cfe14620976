package io.escrowmq.archive;

import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueId;

/**
 * The old messages that the broker moved into table rows before their topic was archived.
 * Thread-safe.
 */
@FunctionalInterface
public interface LocalBlocks {
  LocalBlocks NONE = (engine, _) -> engine;

  /** Returns the engine's log, extended by the blocks of a queue if these can be archived. */
  MessageLog extend(MessageLog engine, QueueId queue);
}
