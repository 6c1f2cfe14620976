package io.escrowmq.broker.layouts;

import io.escrowmq.broker.layouts.LateMessages.LateMessage;
import io.escrowmq.broker.layouts.LayoutRow.Epoch;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerFeatures;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeerPoller;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.cluster.TopicLayout.Target;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.engine.ExponentialBackoff;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Switches this shard's topics to new layouts, and keeps their {@link LayoutRow}s up to date: when
 * the other shards have switched, when late messages are decided, and when retention has deleted an
 * epoch. Thread-safe.
 */
public final class TopicLayouts implements BrokerFeature {

  private static final long UPDATE_INTERVAL_MS = 5_000;

  private static final Logger LOG = LoggerFactory.getLogger(TopicLayouts.class);
  private static final ExponentialBackoff POLL_BACKOFF = ExponentialBackoff.ofMillis(10, 250);

  /** Bounds the size of a row. A resize adds at most two epochs. */
  private static final int MAX_EPOCHS = 64;

  private final Storage storage;
  private final BrokerRuntime runtime;
  private final ShardTopics topics;
  private final LayoutFence fence;
  private final LockingGroups lockingGroups;
  private final KeyHandover keyHandover;
  private final Map<String, LayoutState> states = new ConcurrentHashMap<>();

  private final PeerPoller poller;
  private final BrokerFeatures features;

  /**
   * The topics of this shard.
   *
   * @param readQueues returns a topic's number of read queues; 0 for a missing topic
   * @param transactionHolds returns a topic's held messages of transactions
   * @param isStoredIn whether the tables of any shard have a topic
   * @param severalNames whether clients see several brokers, and so number the queues differently
   */
  public record ShardTopics(
      ToIntFunction<String> readQueues,
      Function<String, Stream<HoldEntry>> transactionHolds,
      BiPredicate<Tables, String> isStoredIn,
      boolean severalNames) {}

  /** Loads the rows. Blocks. */
  public TopicLayouts(
      Storage storage, BrokerRuntime runtime, ShardTopics topics, BrokerFeatures features) {
    this.storage = storage;
    this.features = features;
    this.runtime = runtime;
    this.topics = topics;
    this.fence = new LayoutFence(this::state, runtime.peers().self());
    this.lockingGroups = new LockingGroups(storage);
    this.keyHandover = new KeyHandover(storage, runtime, this);
    this.poller =
        new PeerPoller(
            "completing a resize",
            runtime,
            POLL_BACKOFF,
            this::poll,
            () -> !unsettledTopics().isEmpty());
    for (TableRow row : TableScan.all(storage.tables(), LayoutRow.TABLE)) {
      if (!keyHandover.load(row) && !lockingGroups.load(row)) {
        load(row.key().asUtf8(), LayoutRow.decode(row));
      }
    }
  }

  private void load(String topic, LayoutRow row) {
    LateMessages late =
        row.isSettled() ? LateMessages.NONE : lateMessages(topic, it -> row.isOpen(it.queue()));
    states.put(topic, new LayoutState(row, late, false));
  }

  public LockingGroups lockingGroups() {
    return lockingGroups;
  }

  public KeyHandover keyHandover() {
    return keyHandover;
  }

  List<String> resizedTopics() {
    return List.copyOf(states.keySet());
  }

  /** Changes the row of a topic that is not switching. Blocks. */
  synchronized void changeRow(String topic, UnaryOperator<LayoutRow> change) {
    LayoutState state = state(topic);
    LayoutRow row = change.apply(state.row());
    if (states.containsKey(topic) && !state.switching() && !row.equals(state.row())) {
      StoreWrites.atomic(storage, row.put(topic));
      states.put(topic, new LayoutState(row, state.late(), false));
    }
  }

  public LayoutFence fence() {
    return fence;
  }

  /** Returns the applied layout; empty if the topic was never resized. Does not block. */
  public Optional<TopicLayout> find(String topic) {
    return Optional.of(state(topic).row().layout())
        .filter(it -> it.version() > TopicLayout.FIRST_VERSION);
  }

  int readQueues(String topic) {
    return topics.readQueues().applyAsInt(topic);
  }

  LayoutState state(String topic) {
    return states.getOrDefault(topic, LayoutState.INITIAL);
  }

  /**
   * Switches a topic to a layout. Blocks, but does not wait for other shards or for transactions.
   * After a failure, keyed sends wait until the call is repeated.
   *
   * @param storeTopic stores the topic's configuration, also if the layout is unchanged
   */
  public synchronized void apply(String topic, TopicLayout layout, Runnable storeTopic) {
    LayoutState before = state(topic);
    boolean same =
        find(topic).map(layout::equals).orElse(layout.version() == TopicLayout.FIRST_VERSION);
    if (MessageOrigin.isRetryOrDeadLetter(topic) || (same && !before.switching())) {
      storeTopic.run();
      return;
    }
    states.put(topic, new LayoutState(before.row(), before.late(), true));
    fence.awaitSends();
    storeTopic.run();
    LayoutState next = resized(topic, before, layout);
    StoreWrites.atomic(storage, next.row().put(topic));
    states.put(topic, next);
    keyHandover.invalidate(topic);
    LOG.info(
        "topic {} has layout {}, with the queues {} by shard",
        topic,
        layout.version(),
        layout.queues());
    features.forEach(it -> it.onQueuesChanged(topic));
    start();
  }

  /**
   * Makes keyed sends wait during a change of the queues, after which a layout is applied. Blocks.
   */
  public <T> T suspendingKeyedSends(String topic, Supplier<T> change) {
    try (Registration _ = fence.suspend(topic)) {
      fence.awaitSends();
      return change.get();
    }
  }

  /** Holds are read before the ends, so that no message that is released meanwhile is missed. */
  private LayoutState resized(String topic, LayoutState before, TopicLayout layout) {
    LayoutRow old = before.row();
    if (layout.version() <= old.version()) {
      LOG.warn(
          "topic {} returns from layout {} to layout {}, as after a restore; ordered groups may receive its stored messages out of order",
          topic,
          old.version(),
          layout.version());
      return new LayoutState(LayoutRow.settled(layout), LateMessages.NONE, false);
    }
    LateMessages late = lateMessages(topic, it -> old.isOpen(it.queue()) || moves(it, layout));
    StoreWrites.awaitVisibility(storage);
    List<Long> atSwitch = new ArrayList<>();
    List<Long> afterLate = new ArrayList<>();
    for (int queue = 0; queue < readQueues(topic); queue++) {
      long end = old.isOpen(queue) ? LayoutRow.OPEN : bounds(topic, queue).max();
      atSwitch.add(end);
      afterLate.add(late.hasQueue(queue) ? LayoutRow.OPEN : end);
    }
    List<Epoch> epochs = new ArrayList<>(old.epochs());
    epochs.add(new Epoch(old.currentEpoch(), atSwitch));
    epochs.add(new Epoch(old.currentEpoch() + 1, afterLate));
    if (epochs.size() > MAX_EPOCHS) {
      LOG.warn("topic {} was resized too often to keep the order across its oldest resize", topic);
      epochs.subList(0, epochs.size() - MAX_EPOCHS).clear();
    }
    LayoutRow row =
        new LayoutRow(layout, epochs, targetsOf(late, layout), false, List.of(), false, false);
    return new LayoutState(row, late, false);
  }

  private LateMessages lateMessages(String topic, Predicate<LateMessage> isLate) {
    return LateMessages.read(storage.escrow(), topics.transactionHolds().apply(topic), isLate);
  }

  private boolean moves(LateMessage message, TopicLayout layout) {
    Target here = new Target(runtime.peers().self(), message.queue(), layout.version());
    return topics.severalNames() || !layout.queueOf(message.key()).equals(here);
  }

  private List<Target> targetsOf(LateMessages late, TopicLayout layout) {
    return late.all().stream()
        .map(it ->
            topics.severalNames()
                ? new Target(0, it.queue(), layout.version())
                : layout.queueOf(it.key()))
        .distinct()
        .toList();
  }

  /** Deletes the row of a topic that is being deleted, and has no messages. Blocks. */
  public synchronized void delete(String topic) {
    if (states.containsKey(topic)) {
      lockingGroups.deleteTopic(topic);
      StoreWrites.atomic(
          storage,
          WriteBatch.of(new Mutation.Delete(LayoutRow.TABLE, Bytes.utf8(topic))),
          () -> {
            states.remove(topic);
            features.forEach(it -> it.onQueuesChanged(topic));
          });
      keyHandover.wake();
    }
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(
        UPDATE_INTERVAL_MS, "updating resized topics", () -> states.keySet().forEach(this::update));
  }

  @Override
  public void onTopicDeleted(String topic) {
    delete(topic);
  }

  @Override
  public void onGroupDeleted(String group, boolean withOffsets) {
    if (withOffsets) {
      lockingGroups.deleteGroup(group);
    }
  }

  private synchronized void update(String topic) {
    LayoutState state = state(topic);
    if (state.switching()) {
      return;
    }
    LateMessages late = state.late().undecided(storage.escrow());
    Map<Integer, QueueBounds> known = new HashMap<>();
    int readQueues = readQueues(topic);
    if (IntStream.range(0, readQueues)
        .anyMatch(it -> state.row().isOpen(it) && !late.hasQueue(it))) {
      StoreWrites.awaitVisibility(storage);
    }
    LayoutRow row =
        state
            .row()
            .withEnds((queue, end) -> {
              if (end == LayoutRow.OPEN && late.hasQueue(queue)) {
                return end;
              }
              QueueBounds bounds = known.computeIfAbsent(queue, _ -> bounds(topic, queue));
              long actual = Math.min(end, bounds.max());
              return queue < readQueues && actual > bounds.min() ? actual : 0;
            });
    row = row.peersSwitched() ? row : withPeers(topic, row);
    if (!row.equals(state.row())) {
      StoreWrites.atomic(storage, row.put(topic));
      states.put(topic, new LayoutState(row, late, false));
      features.forEach(it -> it.onQueuesChanged(topic));
    }
  }

  private LayoutRow withPeers(String topic, LayoutRow own) {
    PeerShards peers = runtime.peers();
    List<LayoutRow> all =
        own.shards().stream()
            .map(shard -> shard == peers.self() ? own : peerRow(shard, topic, own))
            .toList();
    return all.stream().allMatch(it -> it.version() >= own.version())
        ? own.switched(peers.self(), all)
        : own;
  }

  /**
   * Reads another shard's row. An unserved shard that lacks the topic counts as switched, because
   * it has no messages, and applies the layout before it serves again.
   */
  LayoutRow peerRow(int shard, String topic, LayoutRow own) {
    Tables tables = runtime.peers().tables(shard);
    LayoutRow row = LayoutRow.read(tables, topic);
    boolean absent =
        row.version() < own.version()
            && !runtime.peers().isServed(shard)
            && !topics.isStoredIn().test(tables, topic);
    return absent ? LayoutRow.settled(own.layout()) : row;
  }

  private QueueBounds bounds(String topic, int queue) {
    return storage.log().bounds(new QueueId(topic, queue));
  }

  private List<String> unsettledTopics() {
    return states.keySet().stream().filter(it -> !state(it).isSettled()).toList();
  }

  /** Updates the unsettled topics at short intervals, because sends or groups may wait for them. */
  private boolean poll() {
    for (String topic : unsettledTopics()) {
      try {
        update(topic);
      } catch (BrokerException | StorageException e) {
        // The periodic update logs and counts a failure that persists.
        LOG.debug("the resize of topic {} cannot proceed: {}", topic, e.getMessage());
      }
    }
    return false;
  }

  @Override
  public void start() {
    // A single server settles here, so that its next keyed send does not wait.
    boolean _ = poll();
    if (!unsettledTopics().isEmpty()) {
      poller.wake();
    }
    keyHandover.wake();
  }

  @Override
  public void addTo(Map<String, Long> statistics) {
    statistics.put("resizing-topics", (long) unsettledTopics().size());
  }

  @Override
  public void close() {
    poller.close();
    keyHandover.close();
  }
}
