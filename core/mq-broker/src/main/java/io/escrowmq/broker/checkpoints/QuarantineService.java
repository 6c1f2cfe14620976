package io.escrowmq.broker.checkpoints;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.ReplayFilter;
import io.escrowmq.broker.filter.ReplayGate;
import io.escrowmq.broker.offsets.GroupCursors;
import io.escrowmq.broker.outbox.SenderStates;
import io.escrowmq.broker.recovery.RecoveryEventService;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.RetentionClock;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Owns the quarantined messages of all groups with checkpoints, and serializes each group's reads
 * with its returns and releases. Thread-safe; blocks, except where {@link ReplayGate} says
 * otherwise.
 */
public final class QuarantineService implements ReplayGate, BrokerFeature {

  private static final long UPDATE_INTERVAL_MS = 1_000;

  private final Storage storage;
  private final TimeSource time;
  private final GroupCursors offsets;
  private final RecoveryLog recovery;
  private final ReplayTracker replays;
  private final SenderStates senders;
  private final Map<String, GroupSlot> groups = new ConcurrentSkipListMap<>();
  private volatile BiConsumer<String, Map<QueueId, Long>> afterReset = (_, _) -> {};
  private volatile Consumer<QueueId> onLimitEnded = _ -> {};

  /** The lock of one group, with its state. */
  private static final class GroupSlot {
    private final Map<QueueId, Long> limits = new ConcurrentHashMap<>();

    /**
     * The written resets that the consumers' requests have not learned of. Also the lock of all
     * changes, which is taken before the slot's own lock and never by a read.
     */
    private final Queue<Map<QueueId, Long>> resets = new ArrayDeque<>();

    private @Nullable GroupQuarantine holds;
    private boolean failed;

    /** Whether the state is loaded, and has no rows. */
    private volatile boolean empty;
  }

  /** Finds the groups with checkpoints. */
  public QuarantineService(
      Storage storage,
      TimeSource time,
      GroupCursors offsets,
      RecoveryLog recovery,
      ReplayTracker replays,
      SenderStates senders) {
    this.storage = storage;
    this.time = time;
    this.offsets = offsets;
    this.recovery = recovery;
    this.replays = replays;
    this.senders = senders;
    TableScan.all(storage.tables(), CheckpointKeys.TABLE, CheckpointKeys.LAST.prefix())
        .forEach(row -> register(CheckpointKeys.groupOf(row.key())));
  }

  /**
   * Connects the consumers' requests.
   *
   * @param reset applies a written reset to a group's waiting requests and leases
   * @param limitEnded wakes the requests that wait in a queue
   */
  public void setListeners(
      BiConsumer<String, Map<QueueId, Long>> reset, Consumer<QueueId> limitEnded) {
    afterReset = reset;
    onLimitEnded = limitEnded;
  }

  /** Records that a group has checkpoints. */
  void register(String group) {
    groups.putIfAbsent(group, new GroupSlot());
  }

  @Override
  public boolean screens(String group, QueueId queue) {
    GroupSlot slot = groups.get(group);
    return slot != null
        && (!slot.empty
            || senders.hasLosses()
            || recovery.hasSenderReports()
            || replays.isReplaying(group, queue));
  }

  @Override
  public Screening screen(
      String group, QueueId queue, long fromOffset, List<Message> messages, MessageFilter filter) {
    GroupSlot slot = groups.get(group);
    if (slot == null || messages.isEmpty() || !screens(group, queue)) {
      return new Screening(NO_LIMIT, 0, filter);
    }
    QueueQuarantine.Result result =
        call(group, slot, holds -> holds.in(queue).screen(fromOffset, messages, filter));
    if (result.limit() != NO_LIMIT) {
      slot.limits.put(queue, result.limit());
    }
    return new Screening(
        result.limit(),
        result.skipTo(),
        result.withheld().isEmpty()
            ? filter
            : new ReplayFilter(filter, it -> result.withheld().contains(it.queueOffset())));
  }

  @Override
  public Redelivery screenRedelivery(String group, Message message) {
    GroupSlot slot = groups.get(group);
    QueueId queue = message.queueId();
    if (slot == null || !screens(group, queue)) {
      return Redelivery.DELIVER;
    }
    QueueQuarantine.Result result =
        call(group, slot, holds -> holds.in(queue).screenRedelivery(message));
    if (result.limit() != NO_LIMIT) {
      slot.limits.putIfAbsent(queue, NO_LIMIT);
      return Redelivery.WAIT;
    }
    return result.withheld().isEmpty() ? Redelivery.DELIVER : Redelivery.WITHHOLD;
  }

  @Override
  public long limit(String group, QueueId queue) {
    GroupSlot slot = groups.get(group);
    return slot == null ? NO_LIMIT : slot.limits.getOrDefault(queue, NO_LIMIT);
  }

  /**
   * Returns the offsets that a group had reached in the queues whose release passes are running.
   */
  Map<QueueId, Long> finishedBelow(String group) {
    GroupSlot slot = groups.get(group);
    return slot == null || slot.empty
        ? Map.of()
        : call(group, slot, GroupQuarantine::finishedBelow);
  }

  /** See {@link GroupQuarantine#returnTo}. */
  void returnTo(
      String group, Map<QueueId, Long> checkpoint, long deliveredAfterMs, RecoveryId report) {
    GroupSlot slot = groups.computeIfAbsent(group, _ -> new GroupSlot());
    run(
        group,
        slot,
        holds -> {
          slot.empty = false;
          holds.returnTo(checkpoint, deliveredAfterMs, report);
        });
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(UPDATE_INTERVAL_MS, "releasing quarantined messages", this::update);
    replays.letters().schedule(tasks);
  }

  /** Releases the messages that need not wait any longer. One group's failure stops no other. */
  private void update() {
    List<RuntimeException> failures = new ArrayList<>();
    groups.forEach((group, slot) -> {
      try {
        if (!slot.empty || replays.isReplaying(group)) {
          run(group, slot, GroupQuarantine::update);
        }
      } catch (RuntimeException e) {
        failures.add(e);
      }
      for (QueueId queue : new TreeSet<>(slot.limits.keySet())) {
        slot.limits.remove(queue);
        onLimitEnded.accept(queue);
      }
    });
    if (!failures.isEmpty()) {
      throw failures.getFirst();
    }
  }

  @Override
  public void applyRetention(RetentionClock clock) {
    long timeMs = clock.storedBefore(RecoveryEventService.RETENTION);
    groups.forEach((group, slot) -> {
      if (!slot.empty) {
        run(group, slot, holds -> holds.deleteSettledBefore(timeMs));
      }
    });
  }

  @Override
  public void onTopicDeleted(String topic) {
    groups.forEach((group, slot) -> {
      if (!TopicNames.isRetry(topic) && replays.isReplaying(group)) {
        run(group, slot, _ -> replays.abandon(group, topic));
      }
    });
  }

  /** Deletes the records of a group whose offsets were deleted. */
  void forget(String group) {
    GroupSlot slot = groups.get(group);
    if (slot != null) {
      run(group, slot, GroupQuarantine::deleteAll);
      groups.remove(group);
    }
  }

  /** A reset waits for the queue's running pop, which may itself wait for the slot's lock. */
  private void run(String group, GroupSlot slot, Consumer<GroupQuarantine> action) {
    synchronized (slot.resets) {
      try {
        boolean _ =
            call(
                group,
                slot,
                holds -> {
                  action.accept(holds);
                  return true;
                });
      } finally {
        applyResets(group, slot);
      }
    }
  }

  private void onReset(String group, GroupSlot slot, Map<QueueId, Long> targets) {
    synchronized (slot.resets) {
      slot.resets.add(targets);
      // A write that is applied after its deadline reports on a thread of its own.
      if (!Thread.holdsLock(slot)) {
        applyResets(group, slot);
      }
    }
  }

  private void applyResets(String group, GroupSlot slot) {
    while (!slot.resets.isEmpty()) {
      afterReset.accept(group, slot.resets.remove());
    }
  }

  private <T> T call(String group, GroupSlot slot, Function<GroupQuarantine, T> action) {
    synchronized (slot) {
      GroupQuarantine holds = slot.holds == null ? load(group, slot) : slot.holds;
      slot.holds = holds;
      try {
        T result = action.apply(holds);
        slot.empty = holds.isEmpty();
        return result;
      } catch (RuntimeException e) {
        slot.holds = null;
        slot.failed = true;
        slot.empty = false;
        throw e;
      }
    }
  }

  private GroupQuarantine load(String group, GroupSlot slot) {
    if (slot.failed) {
      StoreWrites.awaitVisibility(storage); // The failed write may still be applied.
    }
    return new GroupQuarantine(
        storage,
        time,
        offsets,
        recovery,
        replays,
        senders,
        group,
        targets -> onReset(group, slot, targets));
  }
}
