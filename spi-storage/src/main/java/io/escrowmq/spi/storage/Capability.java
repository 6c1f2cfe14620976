package io.escrowmq.spi.storage;

/** The optional capabilities of an engine. Mandatory behavior is not listed here. */
public enum Capability {
  /**
   * The engine calls {@link AppendListener}. Without this capability, the broker polls {@link
   * MessageLog#bounds}.
   */
  PUSH_NOTIFICATIONS,
  /** {@link Durability#REPLICATED} is available. */
  REPLICATION,

  /**
   * The engine accepts a {@link WriteBatch#large} batch with up to {@link
   * WriteBatch#MAX_LARGE_MUTATIONS} mutations.
   */
  LARGE_BATCHES,

  /**
   * The engine accepts the envelope of a {@link io.escrowmq.spi.storage.batch.RecordBatch} in a
   * {@link Mutation.Append}. The outcome has the offset and position of the first entry, and the
   * other entries follow at consecutive offsets and positions. An open store may gain this
   * capability, but never loses it.
   */
  RECORD_BATCHES,

  /**
   * The engine's retention keeps the messages that {@link QueueReaders#keptFrom} requests, and
   * deletes no message while a {@link RetentionGuard} is set and no readers are registered.
   */
  RETENTION_GUARD
}
