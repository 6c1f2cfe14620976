package io.escrowmq.spi.protocol.positions;

import java.util.OptionalLong;

/** Compares consumers' positions with the history of the broker's store. Thread-safe. */
public interface PositionServices {
  /** Returns the ids of the store. Blocks. */
  StoreIdentity identity();

  /**
   * Returns the opaque name of the store's current opening, which a consumer keeps with its
   * offsets; empty while the store cannot record it. Does not block.
   */
  String incarnation();

  /**
   * Returns the offset to which a consumer must return, or empty if its position skips no message.
   * A position that proves a rewind is reported to operators, and affects no other consumer.
   * Blocks.
   */
  OptionalLong correction(ConsumerPosition position);
}
