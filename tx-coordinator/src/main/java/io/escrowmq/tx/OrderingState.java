package io.escrowmq.tx;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * A transaction's place in the {@link ReleaseOrder}, as stored in its register row. The layout is
 * drawn in {@code docs/internals/formats/native-transactions.md}.
 *
 * @param position increases with each ordered message that the broker holds; a transaction has the
 *     position of its last one
 * @param keys a hash of each topic and ordering key. A collision can only cause a needless wait
 * @param committedAtMs the time of the commit, in milliseconds since the epoch; -1 while undecided
 */
record OrderingState(long position, List<Long> keys, long committedAtMs) {

  private static final int VERSION_UNORDERED = 1;
  private static final int VERSION_ORDERED = 2;
  private static final long UNDECIDED = -1;

  /** The state of a transaction that is not ordered. */
  static final OrderingState NONE = new OrderingState(0, List.of(), UNDECIDED);

  static long hash(String topic, String orderingKey) {
    return ByteBuffer.wrap(HashFunctions.sha256(topic + '\0' + orderingKey)).getLong();
  }

  boolean isOrdered() {
    return !keys.isEmpty();
  }

  boolean isCommitted() {
    return committedAtMs != UNDECIDED;
  }

  OrderingState with(long key, long newPosition) {
    List<Long> all = new ArrayList<>(keys);
    if (!all.contains(key)) {
      all.add(key);
    }
    return new OrderingState(newPosition, List.copyOf(all), committedAtMs);
  }

  OrderingState committed(long nowMs) {
    return new OrderingState(position, keys, nowMs);
  }

  Bytes encode() {
    if (!isOrdered()) {
      return Bytes.of((byte) VERSION_UNORDERED);
    }
    return Bytes.wrap(
        new ByteWriter()
            .int8(VERSION_ORDERED)
            .int64(position)
            .int64(committedAtMs)
            .list32(keys, (key, out) -> out.int64(key))
            .toArray());
  }

  static OrderingState decode(Bytes value) {
    ByteReader in = ByteReader.ofRow("a multi-message transaction", value.toArray());
    if (in.rowVersion(VERSION_ORDERED) == VERSION_UNORDERED) {
      return NONE;
    }
    long position = in.int64();
    long committedAtMs = in.int64();
    return new OrderingState(position, List.copyOf(in.list32(ByteReader::int64)), committedAtMs);
  }
}
