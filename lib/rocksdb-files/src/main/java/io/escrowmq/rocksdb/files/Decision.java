package io.escrowmq.rocksdb.files;

import io.escrowmq.spi.storage.HoldStatus;
import java.nio.ByteBuffer;

/** What is remembered of a decided hold; offset and position are -1 if it was discarded. */
public record Decision(boolean released, long queueOffset, long position, long decidedAtMs) {

  private static final byte RELEASED = 1;

  public static Decision discard(long nowMs) {
    return new Decision(false, -1, -1, nowMs);
  }

  /** As somebody else made it. */
  public static Decision of(HoldStatus status) {
    return new Decision(
        status.state() == HoldStatus.State.RELEASED,
        status.queueOffset(),
        status.position(),
        status.decidedAtMs());
  }

  public HoldStatus status() {
    HoldStatus.State state = released ? HoldStatus.State.RELEASED : HoldStatus.State.DISCARDED;
    return new HoldStatus(state, queueOffset, position, decidedAtMs);
  }

  /** As it is stored; {@code discarded} is the engine's number for that, any but 1. */
  public byte[] encode(int discarded) {
    return ByteBuffer.allocate(1 + 3 * Long.BYTES)
        .put(released ? RELEASED : (byte) discarded)
        .putLong(queueOffset)
        .putLong(position)
        .putLong(decidedAtMs)
        .array();
  }

  public static Decision decode(byte[] value) {
    ByteBuffer row = ByteBuffer.wrap(value);
    return new Decision(row.get() == RELEASED, row.getLong(), row.getLong(), row.getLong());
  }
}
