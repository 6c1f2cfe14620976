package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.HoldStatus;
import java.nio.ByteBuffer;

/**
 * The stored outcome of a hold (an invisible half message or delayed message) that was released
 * into its queue or discarded. The offset and the position are -1 if the hold was discarded.
 */
public record HoldDecision(boolean released, long queueOffset, long position, long decidedAtMs) {

  private static final byte RELEASED = 1;

  public static HoldDecision discard(long nowMs) {
    return new HoldDecision(false, -1, -1, nowMs);
  }

  /** Converts the status of a decided hold that is copied from another store. */
  public static HoldDecision of(HoldStatus status) {
    return new HoldDecision(
        status.state() == HoldStatus.State.RELEASED,
        status.queueOffset(),
        status.position(),
        status.decidedAtMs());
  }

  public HoldStatus status() {
    HoldStatus.State state = released ? HoldStatus.State.RELEASED : HoldStatus.State.DISCARDED;
    return new HoldStatus(state, queueOffset, position, decidedAtMs);
  }

  /**
   * Encodes the decision; {@code discarded} is the engine's code for a discard, and may be any
   * value but 1.
   */
  public byte[] encode(int discarded) {
    return ByteBuffer.allocate(1 + 3 * Long.BYTES)
        .put(released ? RELEASED : (byte) discarded)
        .putLong(queueOffset)
        .putLong(position)
        .putLong(decidedAtMs)
        .array();
  }

  public static HoldDecision decode(byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    return new HoldDecision(row.get() == RELEASED, row.getLong(), row.getLong(), row.getLong());
  }
}
