package io.escrowmq.broker.layouts;

import io.escrowmq.broker.layouts.ResizeProgress.OfShard;
import io.escrowmq.broker.layouts.ResizeProgress.Unfinished;
import io.escrowmq.broker.layouts.ResizeWait.Reason;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.GroupTopic;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/**
 * Limits an ordered group to the oldest {@linkplain LayoutRow epoch} that the group has not
 * finished on all shards. That epoch is always readable, so shards cannot wait for each other. A
 * group that keeps the order by key only has to read an epoch to its end: after that, only the keys
 * wait that are still recorded there. Progress is read from the stored offsets, and needs no state
 * of its own. Thread-safe; blocks.
 */
public final class ResizeGate implements BrokerFeature {

  /** The limit of a group that may read the whole queue. */
  public static final long NO_LIMIT = Long.MAX_VALUE;

  private static final ExponentialBackoff POLL_PAUSES = ExponentialBackoff.ofMillis(200, 200);

  /** A group is polled for this long after its last request, which exceeds any long poll. */
  private static final long IDLE_TIMEOUT_MS = 120_000;

  /**
   * The time that a reset gets to reach the other shards, whose offsets are outdated until then.
   */
  private static final long RESET_HOLD_MS = 2_000;

  /** Keys can wait for days, and their rows are many. */
  private static final long KEY_POLL_INTERVAL_MS = 1_000;

  private final TopicLayouts layouts;
  private final Tables tables;
  private final BrokerRuntime runtime;
  private final OffsetReader offsets;
  private final Map<GroupTopic, ResizeProgress> known = new ConcurrentHashMap<>();
  private final Map<GroupTopic, Long> heldAtMs = new ConcurrentHashMap<>();
  private final List<GroupTopic> recentResets = new CopyOnWriteArrayList<>();
  private final PeerPoller poller;
  private volatile Consumer<String> listener = _ -> {};

  /** Reads a group's progress in a topic from the tables of any shard. */
  public interface OffsetReader {
    Map<QueueId, QueueProgress> read(Tables tables, String group, String topic);
  }

  public ResizeGate(
      TopicLayouts layouts, Tables tables, BrokerRuntime runtime, OffsetReader offsets) {
    this.layouts = layouts;
    this.tables = tables;
    this.runtime = runtime;
    this.offsets = offsets;
    this.poller =
        new PeerPoller(
            "reading the progress of ordered groups",
            runtime,
            POLL_PAUSES,
            this::poll,
            () -> !heldAtMs.isEmpty());
  }

  /** Sets the receiver of the topics whose waiting requests must read again; must not block. */
  public void setListener(Consumer<String> receiver) {
    listener = receiver;
  }

  @Override
  public void onQueuesChanged(String topic) {
    if (layouts.state(topic).equals(LayoutState.INITIAL)) { // the topic was deleted
      known.keySet().removeIf(key -> key.topic().equals(topic));
    } else {
      listener.accept(topic);
    }
  }

  /** Whether any group can have a limit in the topic. Does not block. */
  public boolean isResized(String topic) {
    return layouts.state(topic).row().version() > TopicLayout.FIRST_VERSION;
  }

  /** Whether a reader that skips these offsets must commit soon, because other queues may wait. */
  public boolean passesEnd(QueueId queue, long from, long to) {
    return from < to && from < layouts.state(queue.topic()).row().lastEnd(queue.queue());
  }

  /**
   * Returns the first offset that a group must not receive yet if it reads each queue in order. The
   * result applies to the messages that were read before the call.
   *
   * @param position the offset from which the group reads
   */
  public long limit(String group, QueueId queue, long position) {
    if (!isResized(queue.topic())) {
      return NO_LIMIT;
    }
    return progressOf(new GroupTopic(group, queue.topic()), queue, position, false)
        .map(it -> it.limitOf(it.unfinished, queue.queue()))
        .orElse(0L);
  }

  /** Like {@link #limit}, for a group that keeps the order by key. */
  public KeyLimits keyLimits(String group, QueueId queue, long position) {
    if (!isResized(queue.topic())) {
      return KeyLimits.NONE;
    }
    return progressOf(new GroupTopic(group, queue.topic()), queue, position, true)
        .map(it -> it.keyLimits(queue.queue()))
        .orElse(new KeyLimits(0, Map.of()));
  }

  /** Returns empty just after a reset. */
  private Optional<ResizeProgress> progressOf(
      GroupTopic key, QueueId queue, long position, boolean byKey) {
    if (recentResets.contains(key)) {
      return Optional.empty();
    }
    ResizeProgress progress = known.get(key);
    if (progress == null || isOutdated(key, progress, queue, position, byKey)) {
      progress = refresh(key);
    }
    if (!progress.isComplete() && heldAtMs.put(key, runtime.time().steadyMs()) == null) {
      poller.wake();
    }
    return Optional.of(progress);
  }

  private boolean isOutdated(
      GroupTopic key, ResizeProgress progress, QueueId queue, long position, boolean byKey) {
    if (progress.stale || !progress.row.equals(layouts.state(queue.topic()).row())) {
      return true;
    }
    List<Unfinished> pending = byKey ? progress.unread : progress.unfinished;
    if (pending.isEmpty()) {
      return position < progress.row.lastEnd(queue.queue());
    }
    // A single server releases the next epoch at once. In a cluster, only the poll reads again.
    return position >= progress.limitOf(pending, queue.queue())
        && (runtime.peers().count() == 1 || !heldAtMs.containsKey(key));
  }

  /**
   * Discards a group's known progress. In a cluster, also holds the group briefly. Does not block.
   */
  public void onReset(String group, String topic) {
    GroupTopic key = new GroupTopic(group, topic);
    known.remove(key);
    if (isResized(topic) && runtime.peers().count() > 1) {
      recentResets.add(key);
      runtime.blockingAfter(
          RESET_HOLD_MS,
          () -> {
            known.remove(key);
            recentResets.remove(key);
            listener.accept(topic);
          });
    }
  }

  /**
   * Checks again that a group has finished the earlier epochs. A consumer that begins to read may
   * have returned the group on another shard, after a restore of its database. Does not block.
   */
  public void onReaderStarting(String group, String topic) {
    ResizeProgress progress = known.get(new GroupTopic(group, topic));
    if (progress != null) {
      progress.stale = true;
    }
  }

  /** Discards a group's known progress, after its offsets were deleted. Does not block. */
  public void forget(String group) {
    known.keySet().removeIf(key -> key.group().equals(group));
  }

  /** Returns the waits of a group that has read in order since this broker started. */
  public List<ResizeWait> waitsOf(String group) {
    return known.entrySet().stream()
        .filter(it -> it.getKey().group().equals(group) && !it.getValue().isComplete())
        .flatMap(it -> waitOf(it.getKey().topic(), refresh(it.getKey())).stream())
        .sorted(Comparator.comparing(ResizeWait::topic))
        .toList();
  }

  private static Optional<ResizeWait> waitOf(String topic, ResizeProgress progress) {
    // A group that has read to the end waits only with single keys, which are listed elsewhere.
    List<Unfinished> pending =
        progress.epochByKey.isEmpty() ? progress.unfinished : progress.unread;
    int epoch = progress.epochOf(pending);
    List<Unfinished> oldest = pending.stream().filter(it -> it.epoch() == epoch).toList();
    return oldest.stream()
        .map(Unfinished::reason)
        .max(Comparator.naturalOrder())
        .map(reason ->
            new ResizeWait(
                topic,
                Math.max(TopicLayout.FIRST_VERSION, epoch / 2),
                reason,
                oldest.stream().filter(it -> it.reason() == reason).map(Unfinished::shard).toList(),
                oldest.stream().mapToLong(Unfinished::messages).sum()));
  }

  private ResizeProgress refresh(GroupTopic key) {
    LayoutRow row = layouts.state(key.topic()).row();
    List<OfShard> shards = row.shards().stream().map(shard -> read(key, shard, row)).toList();
    ResizeProgress progress = new ResizeProgress(row, shards, runtime.time().steadyMs());
    ResizeProgress before = known.put(key, progress);
    if (before == null || progress.releasesAfter(before)) {
      listener.accept(key.topic());
    }
    return progress;
  }

  private OfShard read(GroupTopic key, int shard, LayoutRow own) {
    try {
      if (shard == runtime.peers().self()) {
        return read(key, shard, own, tables);
      }
      Tables peer = runtime.peers().tables(shard);
      return read(key, shard, layouts.peerRow(shard, key.topic(), own), peer);
    } catch (StorageException _) {
      // The group's view reports the shard, and the next poll reads it again.
      ResizeProgress last = known.get(key);
      int first = LayoutRow.initial().currentEpoch();
      return new OfShard(
          new Unfinished(
              last == null ? first : last.epochOf(last.unfinished), shard, Reason.SHARD, 0),
          new Unfinished(last == null ? first : last.epochOf(last.unread), shard, Reason.SHARD, 0),
          last == null ? Map.of() : last.epochByKey);
    }
  }

  private OfShard read(GroupTopic key, int shard, LayoutRow row, Tables source) {
    Map<QueueId, QueueProgress> stored =
        row.epochs().isEmpty() ? Map.of() : offsets.read(source, key.group(), key.topic());
    // No group can finish a removed queue, which stays in the row until the next update.
    int queues =
        shard == runtime.peers().self() ? layouts.readQueues(key.topic()) : Integer.MAX_VALUE;
    return OfShard.of(
        shard,
        row,
        queues,
        queue -> stored.getOrDefault(new QueueId(key.topic(), queue), QueueProgress.NONE));
  }

  private boolean poll() {
    heldAtMs.forEach((key, atMs) -> {
      if (runtime.time().steadyMs() - atMs > IDLE_TIMEOUT_MS
          || (isDue(key) && refresh(key).isComplete())) {
        heldAtMs.remove(key, atMs);
      }
    });
    return false;
  }

  private boolean isDue(GroupTopic key) {
    ResizeProgress last = known.get(key);
    return last == null
        || last.epochByKey.isEmpty()
        || !last.unread.isEmpty()
        || runtime.time().steadyMs() - last.readAtMs >= KEY_POLL_INTERVAL_MS;
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    statistics.put("resize-waits", (long) heldAtMs.size());
  }

  @Override
  public void close() {
    poller.close();
  }
}
