package io.escrowmq.spi.storage;

/** Abilities an engine may lack. What every engine must do has no entry here. */
public enum Capability {
  /**
   * Calls {@link AppendListener} by itself; without it the broker polls {@link MessageLog#bounds}.
   */
  PUSH_NOTIFICATIONS,
  /**
   * Several servers may open the same store at once.
   *
   * @deprecated Nobody asks for it: such an engine gives a {@link SharedStore}.
   */
  @Deprecated
  SHARED,
  /** {@link Durability#REPLICATED} is available. */
  REPLICATION,

  /** Takes a {@link WriteBatch#large} with up to {@link WriteBatch#MAX_LARGE_MUTATIONS}. */
  LARGE_BATCHES
}
