package io.escrowmq.migration;

import io.escrowmq.broker.InitialStateRows;
import io.escrowmq.commandline.StoreOption;
import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.links.MigratedQueue;
import io.escrowmq.links.MigrationReceiver;
import io.escrowmq.links.protocol.MessageFingerprint;
import io.escrowmq.migration.placement.SourceQueue;
import io.escrowmq.node.OfflineStore;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Copies a running cluster into the store of a new server. A migration may be repeated: each run
 * resumes where the previous one stopped and copies new data. An instance is single-use and blocks.
 */
record MigrationJob(
    SourceCluster source,
    StoreLocation to,
    MigrationPlanner.Filters filters,
    StorageContext context,
    boolean follow) {

  private static final int MAX_CONCURRENT_REQUESTS = 32;
  private static final int ROWS_PER_BATCH = 1000;

  /**
   * Stored as the creation time of migrated groups, because the source does not report that time.
   */
  private static final long CREATED_UNKNOWN_MS = 0;

  /**
   * The result of a run.
   *
   * @param copied the messages copied in this run
   * @param restamped the messages, over all runs, whose store time was moved forward to keep store
   *     times ascending
   * @param queues the current progress of each queue, over all runs
   * @param differences the differences between the target and the data read; empty on success
   * @param newMessages the messages that the source received in these queues since this run began
   * @param movedOffsets the number of consumer offsets that have changed at the source since this
   *     run began
   */
  record Result(
      MigrationPlan plan,
      long copied,
      long restamped,
      Map<QueueId, QueueProgress> queues,
      Map<String, String> differences,
      long newMessages,
      long movedOffsets) {}

  /** Returns the plan of a run without writing anything or creating a store. */
  MigrationPlan plan() {
    SourceSnapshot snapshot = source.snapshot();
    if (!OfflineStore.exists(to)) {
      return plan(snapshot, List.of());
    }
    try (TargetStore target = TargetStore.open(to, context)) {
      target.check(nameOf(snapshot));
      return plan(snapshot, target.progress().values());
    }
  }

  /**
   * Passes the plan to {@code planned}, copies the data, and then compares the target with the data
   * that was read from the source.
   */
  Result run(StorageCopy.Progress listener, Consumer<MigrationPlan> planned) {
    listener.onPhase("reading the cluster at " + source.name());
    SourceSnapshot snapshot = source.snapshot();
    String name = nameOf(snapshot);
    MigrationPlan plan;
    List<Mutation.Put> rows;
    long copied;
    StoreOption.createDirectory(to);
    try (TargetStore target = TargetStore.open(to, context)) {
      target.check(name);
      requireSameMode(target);
      plan = plan(snapshot, target.progress().values());
      planned.accept(plan);
      requireNoObstacles(plan.obstacles());
      target.reserve(name, source.name());
      listener.onPhase("copying into " + to.name());
      copied = new MessageTransfer(source, target, listener).run(plan.queues());
      rows = rows(plan);
      if (follow) {
        Map<QueueId, QueueProgress> progress = target.progress();
        plan.queues().stream()
            .map(it -> Objects.requireNonNull(progress.get(it.target())))
            .map(it ->
                new MigratedQueue(
                        it.target(),
                        it.source().broker(),
                        it.source().number(),
                        it.next(),
                        it.next(),
                        0,
                        MessageFingerprint.NONE)
                    .put())
            .forEach(rows::add);
        rows.addAll(MigrationReceiver.omittedTopics(omittedTopics(snapshot, plan)));
      }
      write(target, rows, listener);
      target.checkpoint();
    }
    // Reopen the target, so that the comparison sees the data that a server would see.
    try (TargetStore target = TargetStore.open(to, context)) {
      listener.onPhase("comparing " + to.name() + " with what was read");
      Map<QueueId, QueueProgress> queues = target.progress();
      Map<String, String> differences =
          new TargetVerifier(target, listener).run(queues.values(), rows);
      if (differences.isEmpty()) {
        target.release();
      }
      SourceSnapshot now = source.snapshot();
      long restamped = target.state().map(TargetState::restamped).orElse(0L);
      return new Result(
          plan,
          copied,
          restamped,
          queues,
          differences,
          newMessages(plan),
          movedOffsets(snapshot, now));
    }
  }

  private static String nameOf(SourceSnapshot snapshot) {
    return String.join(", ", snapshot.clusters());
  }

  private static void requireNoObstacles(List<String> obstacles) {
    if (!obstacles.isEmpty()) {
      throw new CliException(
          ExitCode.CONFLICT,
          "nothing was copied: " + obstacles.size() + " obstacles, listed above",
          "Resolve them, or exclude the affected topics.");
    }
  }

  private MigrationPlan plan(SourceSnapshot snapshot, Collection<QueueProgress> earlier) {
    MigrationPlanner planner = new MigrationPlanner(snapshot, filters, earlier);
    List<MigrationPlanner.Candidate> candidates = planner.candidates();
    Map<SourceQueue, QueueBounds> bounds =
        queryAll(
            candidates.stream().flatMap(it -> it.mappings().stream()).toList(),
            MigrationPlanner.QueueMapping::source,
            mapping ->
                new QueueBounds(
                    source.minOffset(mapping.broker(), mapping.source()),
                    source.maxOffset(mapping.broker(), mapping.source())));
    MigrationPlan plan =
        planner.plan(
            candidates, queue -> Objects.requireNonNull(bounds.get(queue), queue::toString));
    return withPopModes(plan, snapshot);
  }

  /** A source that refuses to list its modes is still migrated, as it was by earlier releases. */
  private MigrationPlan withPopModes(MigrationPlan plan, SourceSnapshot snapshot) {
    try {
      return plan.withPopModes(
          snapshot.brokers().stream()
              .flatMap(it -> new BrokerInspector(source, it).popModes().stream())
              .toList());
    } catch (CliException e) {
      return plan.withNote(
          "not copied: the groups' POP modes (%s). Set them on the new server with 'mqadmin setConsumeMode'."
              .formatted(e.getMessage()));
    }
  }

  private static <T, K, V> Map<K, V> queryAll(
      List<T> about, Function<T, K> key, Function<T, V> query) {
    return about.stream()
        .gather(
            Gatherers.mapConcurrent(
                MAX_CONCURRENT_REQUESTS, it -> Map.entry(key.apply(it), query.apply(it))))
        .collect(Collectors.toMap(Map.Entry::getKey, Map.Entry::getValue));
  }

  private static List<String> omittedTopics(SourceSnapshot snapshot, MigrationPlan plan) {
    Set<String> copied =
        plan.queues().stream().map(it -> it.target().topic()).collect(Collectors.toSet());
    return snapshot.brokers().stream()
        .flatMap(it -> it.topics().keySet().stream())
        .filter(it -> !copied.contains(it))
        .distinct()
        .toList();
  }

  /**
   * Requires {@code --follow} if an earlier run used it. A run without that option would copy
   * messages without advancing the stored positions from which the server's link to RocketMQ
   * continues the copy.
   */
  private void requireSameMode(TargetStore target) {
    if (!follow && target.storage().tables().names().contains(MigratedQueue.TABLE)) {
      throw new CliException(
          ExitCode.CONFLICT,
          to.name() + " was prepared for a link by an earlier run",
          "Add --follow again, or migrate into a new store.");
    }
  }

  /**
   * Returns the topic's configuration in the target. With {@code --follow}, a link keeps copying
   * the topic after the server has started. The topic is then closed to producers, so that its
   * offsets stay equal to those of the source.
   */
  private TopicConfig initialConfig(TopicConfig topic) {
    return follow && !MessageOrigin.isRetryOrDeadLetter(topic.name())
        ? topic.closedToSenders()
        : topic;
  }

  /** Returns the rows for topics, groups, POP modes and offsets. */
  private List<Mutation.Put> rows(MigrationPlan plan) {
    List<Mutation.Put> rows = new ArrayList<>();
    Set<String> topics = new HashSet<>();
    for (MigrationPlan.Topic topic : plan.topics()) {
      topics.add(topic.config().name());
      rows.add(InitialStateRows.topic(initialConfig(topic.config())));
    }
    for (GroupConfig group : plan.groups()) {
      rows.add(InitialStateRows.group(group, CREATED_UNKNOWN_MS));
      String retry = SourceNames.RETRY + group.name();
      if (topics.add(retry)) {
        rows.add(InitialStateRows.topic(TopicConfig.of(retry, group.retryQueues())));
      }
    }
    for (BrokerInspector.PopMode it : plan.popModes()) {
      rows.add(
          InitialStateRows.requestMode(
              new RequestModes.Mode(it.group(), it.topic(), true, it.sharedQueues())));
    }
    for (MigrationPlan.Offset offset : plan.offsets()) {
      rows.add(InitialStateRows.offset(offset.group(), offset.queue(), offset.offset()));
    }
    return rows;
  }

  private static void write(TargetStore target, List<Mutation.Put> rows, CopyListener listener) {
    for (int from = 0; from < rows.size(); from += ROWS_PER_BATCH) {
      int end = Math.min(rows.size(), from + ROWS_PER_BATCH);
      target.write(rows.subList(from, end));
      listener.progress(CopyStep.ROWS, end, rows.size());
    }
  }

  private long newMessages(MigrationPlan plan) {
    Map<QueueId, Long> lacking =
        queryAll(
            plan.queues(),
            MigrationPlan.Queue::target,
            queue -> source.maxOffset(queue.broker(), queue.source()) - queue.end());
    return lacking.values().stream().mapToLong(Long::longValue).sum();
  }

  private static long movedOffsets(SourceSnapshot before, SourceSnapshot now) {
    Map<String, Map<SourceSnapshot.Position, Long>> known = new HashMap<>();
    before.brokers().forEach(it -> known.put(it.broker().name(), it.offsets()));
    return now.brokers().stream()
        .mapToLong(broker ->
            broker.offsets().entrySet().stream()
                .filter(it -> !SourceNames.isSystemGroup(it.getKey().group()))
                .filter(it ->
                    !it.getValue()
                        .equals(
                            known.getOrDefault(broker.broker().name(), Map.of()).get(it.getKey())))
                .count())
        .sum();
  }
}
