package io.escrowmq.broker.offsets;

import io.escrowmq.broker.layouts.QueueProgress;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/** Reads a group's progress in a resized topic from the tables of any shard. Blocks. */
public final class StoredProgress {

  private StoredProgress() {}

  /**
   * @param lowered lowers the offsets that it is given to the messages that block whole queues
   */
  public static Map<QueueId, QueueProgress> of(
      Tables tables,
      TimeSource time,
      String group,
      String topic,
      Function<Supplier<Map<QueueId, Long>>, Map<QueueId, Long>> lowered) {
    Map<QueueId, Long> committed = new HashMap<>();
    Map<QueueId, Map<Long, Long>> keys = new HashMap<>();
    Map<QueueId, Long> positions =
        lowered.apply(() -> {
          Map<QueueId, Long> found = new HashMap<>();
          // A message is recorded before the position passes it, so the positions are read first.
          for (TableRow row :
              TableScan.all(tables, PopRows.CURSORS, Bytes.utf8(group + "@" + topic + "@"))) {
            found.put(OffsetKey.of(row).queue(), PopRows.CursorRow.of(row).cursor());
          }
          committed.putAll(GroupCursors.storedIn(tables, group, topic));
          Map<QueueId, Long> reached = new HashMap<>(committed);
          found.forEach((queue, cursor) -> {
            if (committed.containsKey(queue)
                && readKeys(tables, time, group, queue, committed.get(queue), keys)) {
              reached.merge(queue, cursor, Math::max);
            }
          });
          return reached;
        });
    Map<QueueId, QueueProgress> progress = new HashMap<>();
    positions.forEach((queue, position) ->
        progress.put(
            queue,
            new QueueProgress(
                Math.min(position, committed.getOrDefault(queue, 0L)),
                position,
                keys.getOrDefault(queue, Map.of()))));
    return progress;
  }

  /** Returns whether the rows explain the offset; otherwise a reset has made them obsolete. */
  private static boolean readKeys(
      Tables tables,
      TimeSource time,
      String group,
      QueueId queue,
      long committed,
      Map<QueueId, Map<Long, Long>> into) {
    PopRows rows = new PopRows(group, queue);
    Map<Long, Long> first = new HashMap<>();
    // A message moves between its key's row and a lease in both directions.
    Set<Long> unfinished = new HashSet<>();
    Runnable readKeyRows =
        () ->
            rows.keys
                .keys(tables)
                .forEach(it -> {
                  first.merge(it.key(), it.first(), Math::min);
                  unfinished.add(it.firstWaiting());
                });
    readKeyRows.run();
    for (MessageLease lease : rows.leases(tables, time)) {
      lease.attempts().keySet().forEach(it -> first.merge(lease.traitsOf(it).key(), it, Math::min));
      unfinished.addAll(lease.attempts().keySet());
    }
    readKeyRows.run();
    first.remove(KeyHashes.NONE);
    into.put(queue, first);
    return unfinished.contains(committed);
  }
}
