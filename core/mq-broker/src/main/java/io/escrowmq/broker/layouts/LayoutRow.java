package io.escrowmq.broker.layouts;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.cluster.TopicLayout.Target;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One shard's state of a resized topic. Resizes divide each queue into epochs, which an ordered
 * group consumes one after another on all shards. The messages of layout version v have the epoch
 * 2v. The epoch 2v + 1 lasts from the next resize until the queue's {@link LateMessages} are
 * decided, and is empty in most queues. Immutable.
 *
 * @param epochs the epochs before that of the layout, oldest first
 * @param lateTargets the new queues of the keys of this shard's late messages
 * @param peersSwitched whether all shards have stopped accepting older versions
 * @param closedQueues the queues that refuse keyed sends while their end is {@link #OPEN}, because
 *     a new message could otherwise share its epoch with a late message of its key in another queue
 * @param keysPublished whether this shard's {@link KeyFilter} was built after its switch
 * @param keysCopied whether this shard has such a filter of every other former shard
 */
record LayoutRow(
    TopicLayout layout,
    List<Epoch> epochs,
    List<Target> lateTargets,
    boolean peersSwitched,
    List<Integer> closedQueues,
    boolean keysPublished,
    boolean keysCopied) {

  static final String TABLE = "topic-layouts";

  /** The end of an epoch in a queue that still has late messages. */
  static final long OPEN = Long.MAX_VALUE;

  private static final int FORMAT = 1;

  /**
   * The ends of an epoch.
   *
   * @param ends the offset after the epoch, by queue; 0 if no earlier message can be read
   */
  record Epoch(int number, List<Long> ends) {
    long end(int queue) {
      return queue < ends.size() ? ends.get(queue) : 0;
    }
  }

  /** Computes a queue's new end from its recorded end. */
  interface EndUpdate {
    long apply(int queue, long end);
  }

  /** Returns the state of a topic without a row. */
  static LayoutRow initial() {
    return settled(TopicLayout.first(List.of()));
  }

  /** Returns a row for which neither sends nor groups wait. */
  static LayoutRow settled(TopicLayout layout) {
    return new LayoutRow(layout, List.of(), List.of(), true, List.of(), false, false);
  }

  int version() {
    return layout.version();
  }

  int currentEpoch() {
    return 2 * version();
  }

  /** Returns the offset at which the layout's own epoch starts in the queue. */
  long lastEnd(int queue) {
    return epochs.isEmpty() ? 0 : epochs.getLast().end(queue);
  }

  /** Returns the queue's first offset that belongs to a later epoch than the given one. */
  long limit(int queue, int epoch) {
    long limit = 0;
    for (Epoch each : epochs) {
      limit = each.number() <= epoch ? each.end(queue) : limit;
    }
    return limit;
  }

  boolean isOpen(int queue) {
    return lastEnd(queue) == OPEN;
  }

  boolean isSettled() {
    return peersSwitched && (epochs.isEmpty() || !epochs.getLast().ends().contains(OPEN));
  }

  /** Returns the shards that may have messages of the topic. */
  List<Integer> shards() {
    return Stream.concat(layout.earlier().stream(), Stream.of(layout))
        .flatMap(it -> it.shards().stream())
        .distinct()
        .sorted()
        .toList();
  }

  /** Returns the row with new ends, and without the epochs that are then empty in all queues. */
  LayoutRow withEnds(EndUpdate update) {
    List<Epoch> kept = new ArrayList<>();
    for (Epoch epoch : epochs) {
      List<Long> ends =
          IntStream.range(0, epoch.ends().size())
              .mapToObj(it -> update.apply(it, epoch.end(it)))
              .toList();
      if (ends.stream().anyMatch(end -> end > 0)
          && (kept.isEmpty() || !kept.getLast().ends().equals(ends))) {
        kept.add(new Epoch(epoch.number(), ends));
      }
    }
    return new LayoutRow(
        layout, kept, lateTargets, peersSwitched, closedQueues, keysPublished, keysCopied);
  }

  /** Returns the row after all shards have switched, given their rows. */
  LayoutRow switched(int shard, List<LayoutRow> all) {
    // The targets are those of one resize, so they do not cover an earlier or a later resize.
    boolean superseded = all.stream().anyMatch(it -> it.version() > version());
    Set<Target> targets = new HashSet<>();
    all.forEach(it -> targets.addAll(it.lateTargets));
    List<Integer> closed =
        IntStream.range(0, layout.queuesOf(shard))
            .filter(this::isOpen)
            .filter(queue ->
                superseded
                    || limit(queue, currentEpoch() - 2) == OPEN
                    || targets.contains(new Target(shard, queue, version())))
            .boxed()
            .toList();
    return new LayoutRow(layout, epochs, lateTargets, true, closed, keysPublished, keysCopied);
  }

  LayoutRow withKeysPublished() {
    return new LayoutRow(
        layout, epochs, lateTargets, peersSwitched, closedQueues, true, keysCopied);
  }

  LayoutRow withKeysCopied() {
    return new LayoutRow(
        layout, epochs, lateTargets, peersSwitched, closedQueues, keysPublished, true);
  }

  Mutation put(String topic) {
    ByteWriter out = new ByteWriter().int8(FORMAT);
    LayoutCodec.write(layout, out);
    out.list32(
        epochs,
        (epoch, _) -> out.int32(epoch.number()).list32(epoch.ends(), (end, _) -> out.int64(end)));
    out.list32(lateTargets, (target, _) -> out.int32(target.shard()).int32(target.queue()));
    out.bool(peersSwitched).list32(closedQueues, (queue, _) -> out.int32(queue));
    out.bool(keysPublished).bool(keysCopied);
    return new Mutation.Put(TABLE, Bytes.utf8(topic), Bytes.wrap(out.toArray()));
  }

  static LayoutRow read(Tables tables, String topic) {
    return tables
        .get(TABLE, Bytes.utf8(topic))
        .map(LayoutRow::decode)
        .orElseGet(LayoutRow::initial);
  }

  static LayoutRow decode(TableRow row) {
    ByteReader in =
        ByteReader.ofRow("layout of topic " + row.key().asUtf8(), row.value().toArray(), FORMAT);
    TopicLayout layout = LayoutCodec.read(in);
    return new LayoutRow(
        layout,
        in.list32(_ -> new Epoch(in.int32(), in.list32(ByteReader::int64))),
        in.list32(_ -> new Target(in.int32(), in.int32(), layout.version())),
        in.bool(),
        in.list32(ByteReader::int32),
        in.hasMore() && in.bool(),
        in.hasMore() && in.bool());
  }
}
