package io.escrowmq.spi.storage;

/** Receives notifications that a queue has new visible messages. */
@FunctionalInterface
public interface AppendListener {

  /**
   * Reports that the messages below the offset are readable. Called on an engine thread after the
   * messages are durable and readable; one call may cover several appends. Must not block or throw.
   */
  void appended(QueueId queue, long maxOffset);
}
