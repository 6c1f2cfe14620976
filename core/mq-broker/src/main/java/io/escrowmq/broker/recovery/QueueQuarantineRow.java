package io.escrowmq.broker.recovery;

import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * The summary of one group's {@link QuarantineRow}s in one queue. The row exists while they do.
 *
 * @param firstHeld the lowest offset of a quarantined message, or {@link #NONE}
 * @param firstBlocking the lowest offset of a message that blocks its key, or {@link #NONE}
 */
public record QueueQuarantineRow(
    String group, QueueId queue, long firstHeld, long firstBlocking, Optional<ReleasePass> pass) {

  public static final long NONE = Long.MAX_VALUE;

  private static final int FORMAT = 1;
  private static final String PREFIX = "queue@";

  /**
   * A return of the group to released messages.
   *
   * @param finishedBelow below this offset, the group has finished all other messages
   * @param resetCount the number of an operator's resets before the return
   * @param begun whether a consumer is known to have read from the first offset
   */
  public record ReleasePass(long fromOffset, long finishedBelow, long resetCount, boolean begun) {
    public ReleasePass asBegun() {
      return new ReleasePass(fromOffset, finishedBelow, resetCount, true);
    }
  }

  public static QueueQuarantineRow empty(String group, QueueId queue) {
    return new QueueQuarantineRow(group, queue, NONE, NONE, Optional.empty());
  }

  /** Returns the summary that includes a further row. */
  public QueueQuarantineRow including(QuarantineRow row) {
    return new QueueQuarantineRow(
        group,
        queue,
        row.state() == QuarantineRow.State.HELD ? Math.min(firstHeld, row.offset()) : firstHeld,
        row.blocksKey() ? Math.min(firstBlocking, row.offset()) : firstBlocking,
        pass);
  }

  public QueueQuarantineRow withPass(Optional<ReleasePass> changed) {
    return new QueueQuarantineRow(group, queue, firstHeld, firstBlocking, changed);
  }

  /** Returns a group's rows. Blocks. */
  public static List<QueueQuarantineRow> ofGroup(Tables tables, String group) {
    return scan(tables, PREFIX + group + "@");
  }

  /** Returns the first offset of each queue that retention must keep for a release. Blocks. */
  public static Map<QueueId, Long> neededOffsets(Tables tables) {
    Map<QueueId, Long> needed = new HashMap<>();
    for (QueueQuarantineRow row : scan(tables, PREFIX)) {
      long first = Math.min(row.firstHeld, row.pass.map(ReleasePass::fromOffset).orElse(NONE));
      needed.merge(row.queue, first, Math::min);
    }
    return needed;
  }

  /**
   * Lowers a group's offsets in a topic to the messages that block their keys, so that a resize
   * lets no later message of those keys pass in another queue. Blocks.
   */
  public static Map<QueueId, Long> belowBlocking(
      Tables tables, String group, String topic, Supplier<Map<QueueId, Long>> committed) {
    // A release lowers the offset before its row changes, and a quarantine writes its row first.
    String prefix = PREFIX + group + "@" + topic + "@";
    List<QueueQuarantineRow> rows = new ArrayList<>(scan(tables, prefix));
    Map<QueueId, Long> lowered = new HashMap<>(committed.get());
    rows.addAll(scan(tables, prefix));
    for (QueueQuarantineRow row : rows) {
      lowered.computeIfPresent(row.queue, (_, offset) -> Math.min(offset, row.firstBlocking));
    }
    return lowered;
  }

  private static List<QueueQuarantineRow> scan(Tables tables, String prefix) {
    return TableScan.all(tables, QuarantineDecisionTable.TABLE, Bytes.utf8(prefix)).stream()
        .map(QueueQuarantineRow::decode)
        .toList();
  }

  private Bytes key() {
    return Bytes.utf8(PREFIX + group + "@" + queue.topic() + "@" + queue.queue());
  }

  public Mutation put() {
    ByteWriter out =
        new ByteWriter()
            .int8(FORMAT)
            .text(group)
            .text(queue.topic())
            .number(queue.queue())
            .int64(firstHeld)
            .int64(firstBlocking)
            .optional(
                pass,
                (it, to) ->
                    to.number(it.fromOffset())
                        .number(it.finishedBelow())
                        .number(it.resetCount())
                        .flag(it.begun()));
    return new Mutation.Put(QuarantineDecisionTable.TABLE, key(), Bytes.wrap(out.toArray()));
  }

  public Mutation delete() {
    return new Mutation.Delete(QuarantineDecisionTable.TABLE, key());
  }

  static QueueQuarantineRow decode(TableRow row) {
    ByteReader in =
        ByteReader.ofRow("the quarantined messages of a queue", row.value().toArray(), FORMAT);
    return new QueueQuarantineRow(
        in.text(),
        new QueueId(in.text(), in.count()),
        in.int64(),
        in.int64(),
        in.optional(it -> new ReleasePass(it.number(), it.number(), it.number(), it.flag())));
  }
}
