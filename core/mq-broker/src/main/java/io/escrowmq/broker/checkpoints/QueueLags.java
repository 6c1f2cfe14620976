package io.escrowmq.broker.checkpoints;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.TableRow;
import java.util.ArrayList;
import java.util.List;

/**
 * The periods in which a group has lagged in one queue, oldest first. Times are the observed times
 * of the store's retention clock.
 */
record QueueLags(List<Lag> periods) {

  static final QueueLags NONE = new QueueLags(List.of());

  private static final long OPEN = Long.MAX_VALUE;
  private static final int VERSION = 1;

  /** A period, and the group's lowest offset in it. The last period may have no end yet. */
  record Lag(long offset, long fromMs, long toMs) {}

  /** Notes a lag. It joins a period that began less than {@code stepMs} ago, to bound the list. */
  QueueLags lagging(long offset, long nowMs, long stepMs) {
    if (!periods.isEmpty()) {
      Lag last = periods.getLast();
      if (offset == last.offset() || nowMs - last.fromMs() < stepMs) {
        return withLast(new Lag(Math.min(offset, last.offset()), last.fromMs(), OPEN));
      }
    }
    List<Lag> all = new ArrayList<>(ended(nowMs).periods);
    all.add(new Lag(offset, nowMs, OPEN));
    return new QueueLags(all);
  }

  /** Ends the open period, if there is one. */
  QueueLags ended(long nowMs) {
    if (periods.isEmpty() || periods.getLast().toMs() != OPEN) {
      return this;
    }
    return withLast(new Lag(periods.getLast().offset(), periods.getLast().fromMs(), nowMs));
  }

  private QueueLags withLast(Lag last) {
    List<Lag> all = new ArrayList<>(periods);
    all.set(all.size() - 1, last);
    return new QueueLags(all);
  }

  /** Drops the periods that ended before the time. */
  QueueLags since(long timeMs) {
    return new QueueLags(periods.stream().filter(it -> it.toMs() >= timeMs).toList());
  }

  long lowestOffset() {
    return periods.stream().mapToLong(Lag::offset).reduce(Long.MAX_VALUE, Math::min);
  }

  Bytes encode() {
    return Bytes.wrap(
        new ByteWriter()
            .int8(VERSION)
            .list(periods, (it, out) -> out.number(it.offset()).int64(it.fromMs()).int64(it.toMs()))
            .toArray());
  }

  static QueueLags decode(TableRow row) {
    ByteReader in = ByteReader.ofRow("the lags in a queue", row.value().toArray(), VERSION);
    return new QueueLags(in.list(it -> new Lag(it.number(), it.int64(), it.int64())));
  }
}
