package io.escrowmq.broker.checkpoints;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.List;

/**
 * The resets that operators have made in one queue of a group with checkpoints.
 *
 * @param count the number of resets so far
 * @param floor the group never returns below this offset, where resets are no longer recorded
 * @param recent the last resets, oldest first
 */
record QueueResets(long count, long floor, List<Reset> recent) {

  static final QueueResets NONE = new QueueResets(0, 0, List.of());
  static final int MAX_RESETS = 1_024;
  private static final int VERSION = 1;

  record Reset(long from, long to) {}

  QueueResets plus(Reset reset) {
    List<Reset> all = new ArrayList<>(recent);
    all.add(reset);
    return new QueueResets(
        count + 1, all.size() > MAX_RESETS ? Math.max(floor, all.removeFirst().to()) : floor, all);
  }

  /** Returns the lowest offset that the group has had since a position. */
  long lowestSince(GroupPositions.Position position) {
    int later = Math.clamp(count - position.resetCount(), 0, recent.size());
    return recent.stream()
        .skip((long) recent.size() - later)
        .mapToLong(Reset::to)
        .reduce(position.offset(), Math::min);
  }

  /** Whether a reset has skipped the offset, and no later reset has moved the group before it. */
  boolean skips(long offset) {
    for (Reset reset : recent.reversed()) {
      if (reset.to() <= offset && offset < reset.from()) {
        return false;
      }
      if (reset.from() <= offset && offset < reset.to()) {
        return true;
      }
    }
    return false;
  }

  Bytes encode() {
    return Bytes.wrap(
        new ByteWriter()
            .int8(VERSION)
            .number(count)
            .number(floor)
            .list(recent, (it, out) -> out.number(it.from()).number(it.to()))
            .toArray());
  }

  static QueueResets decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("the resets of a queue", row.value().toArray());
    int _ = in.rowVersion(VERSION);
    return new QueueResets(
        in.number(), in.number(), in.list(it -> new Reset(it.number(), it.number())));
  }
}
