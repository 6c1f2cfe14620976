package io.escrowmq.migration;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.migration.pending.BrokerCut;
import io.escrowmq.migration.pending.BrokerState;
import io.escrowmq.migration.pending.SourceLog;
import io.escrowmq.migration.placement.QueueRouter;
import io.escrowmq.migration.placement.TopicPlacement;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.copy.CopyListener;
import io.escrowmq.spi.storage.copy.CopyStep;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.IntConsumer;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;

/**
 * Moves a RocketMQ cluster into a running target. The topics are closed to clients while their
 * messages are copied. The <em>handover</em> then fixes one state of the source, copies its offsets
 * and pending messages, recounts, and opens the topics. A run can be killed and repeated at any
 * time. Single-use; blocks.
 */
final class ClusterMigration {

  private static final int MAX_CONCURRENT_QUEUES = 8;
  private static final long MAX_DECISION_WAIT_MS = 10_000;
  private static final long DECISION_MARGIN_MS = 1_000;
  private static final String POP_MODE_RUNS = "pop-mode-runs";

  private final SourceCluster source;
  private final TargetCluster target;
  private final MigrationLedger ledger;
  private final ClusterSelection selection;
  private final StorageCopy.Progress listener;
  private final ClusterPrinter printer;
  private final TimeSource time;

  ClusterMigration(
      SourceCluster source,
      TargetCluster target,
      ClusterSelection selection,
      StorageCopy.Progress listener,
      ClusterPrinter printer,
      TimeSource time) {
    this.source = source;
    this.target = target;
    this.ledger = new MigrationLedger(target);
    this.selection = selection;
    this.listener = listener;
    this.printer = printer;
    this.time = time;
  }

  /** Prints the plan, and returns whether it has no obstacles. */
  boolean preview() {
    if (ledger.handover().isPresent()) {
      printer.line("the handover has begun: a run completes it, and copies late messages");
      return true;
    }
    ClusterPlan plan = plan();
    printer.plan(plan, target);
    if (plan.obstacles().isEmpty()) {
      target.configure("topics", unreleasedTopics(plan, false), true);
      target.configure("groups", groupEntries(plan), true);
    }
    return plan.obstacles().isEmpty();
  }

  void run() {
    Optional<HandoverPlan> begun = ledger.handover();
    if (begun.isPresent()) {
      complete(begun.get(), resume(begun.get()));
      return;
    }
    ClusterPlan plan = plan();
    printer.plan(plan, target);
    configure(plan);
    if (!selection.copiesMessages()) {
      copyPopModes(plan);
      ledger.release(plan.router().topics().keySet());
      printer.line("copied the configuration; the topics are open to clients");
      return;
    }
    // Dead letters wait for the handover, because their topics cannot be closed.
    List<HandoverPlan.Range> ranges =
        plan.handover().ranges().stream()
            .filter(it -> plan.router().topics().containsKey(it.queue().topic()))
            .toList();
    copy(plan.router(), ranges, plan.brokers());
    if (selection.prepare()) {
      requireEqual(recount(plan.router(), ranges));
      printer.line(
          "prepared and recounted; the topics stay closed. Stop RocketMQ's clients, and run again"
              + " without --prepare");
    } else {
      ClusterPlan last = beginHandover(plan);
      complete(last.handover(), last.brokers());
    }
  }

  private ClusterPlan plan() {
    listener.onPhase("reading the cluster at " + source.name());
    return new ClusterPlanner(source, source.snapshot(), ledger, selection).plan();
  }

  private void configure(ClusterPlan plan) {
    if (!plan.obstacles().isEmpty()) {
      throw new CliException(
          ExitCode.CONFLICT,
          "nothing was handed over: " + plan.obstacles().size() + " obstacles, listed above",
          "Resolve them, and run again.");
    }
    listener.onPhase("creating topics, groups and users on " + target.name());
    if (!selection.copiesMessages()) {
      ledger.setOpened();
    }
    plan.router().topics().forEach(ledger::setPlacement);
    Map<String, Object> groups = groupEntries(plan);
    ledger.addCreated(groups.keySet(), plan.users().stream().map(SourceUser::name).toList());
    target.configure("topics", unreleasedTopics(plan, ledger.isOpened()), false);
    target.configure("groups", groups, false);
    plan.users().forEach(it -> it.copyTo(target));
  }

  /**
   * Copies the modes in a run without a handover. Such a run can be repeated for new groups, and a
   * batch must change its progress, so the progress counts the runs.
   */
  private void copyPopModes(ClusterPlan plan) {
    Set<String> groups = groupEntries(plan).keySet();
    for (String broker : plan.router().targets()) {
      List<BrokerInspector.PopMode> modes =
          plan.handover().popModesOn(broker).stream()
              .filter(it -> groups.contains(it.group()))
              .toList();
      if (!modes.isEmpty()) {
        int runs = target.progress(broker, POP_MODE_RUNS, Integer.class).orElse(0);
        target.write(broker, POP_MODE_RUNS, runs + 1, Map.of("popModes", modes));
      }
    }
  }

  /** Reads the source once more, and stores that state unless clients have changed it. */
  private ClusterPlan beginHandover(ClusterPlan first) {
    if (first.pending().anyMatch(it -> it.kind().isTransaction())) {
      listener.onPhase("waiting until RocketMQ has written its last decisions");
      long waitMs = Math.min(first.decisionFlushMs(), MAX_DECISION_WAIT_MS) + DECISION_MARGIN_MS;
      if (!time.sleep(Duration.ofMillis(waitMs))) {
        throw new CliException(ExitCode.FAILED, "interrupted", "Run again to resume.");
      }
    }
    ClusterPlan last = plan();
    printer.additions(first, last);
    OffsetCopier.moved(last.router(), first.handover().cuts(), last.handover().cuts())
        .ifPresent(groups -> {
          throw new CliException(
              ExitCode.CONFLICT,
              "nothing was handed over: these groups still consume in RocketMQ: " + groups,
              "Stop their consumers, and run again. The copied messages are kept.");
        });
    configure(last);
    ledger.setHandover(last.handover());
    return last;
  }

  private List<BrokerState> resume(HandoverPlan handover) {
    if (!handover.selection().equals(selection.text()) || selection.prepare()) {
      throw new CliException(
          ExitCode.CONFLICT,
          "the handover to " + target.name() + " has begun with " + handover.selection(),
          "Repeat those options, without --prepare. To start over, use an empty target.");
    }
    listener.onPhase("resuming the handover from " + source.name());
    Map<String, SourceSnapshot.BrokerSnapshot> brokers = brokersOf(source.snapshot(), handover);
    List<BrokerState> states = new ArrayList<>();
    for (BrokerCut cut : handover.cuts()) {
      SourceBroker broker = Objects.requireNonNull(brokers.get(cut.broker())).broker();
      BrokerState state = scan(handover, broker, cut);
      if (!Objects.equals(handover.pendingCounts().get(cut.broker()), state.pending().size())) {
        throw new CliException(
            ExitCode.CONFLICT,
            cut.broker() + " no longer has the pending messages that the handover has read",
            ledger.isOpened()
                ? "The handover is complete, but later messages can no longer be told apart."
                : "Raise RocketMQ's fileReservedTime, and migrate into an empty target.");
      }
      states.add(state);
    }
    return states;
  }

  private BrokerState scan(HandoverPlan handover, SourceBroker broker, BrokerCut cut) {
    return BrokerState.scan(
        new RemoteSourceLog(source, broker), cut, handover.router(), selection.givenUp());
  }

  private static Map<String, SourceSnapshot.BrokerSnapshot> brokersOf(
      SourceSnapshot snapshot, HandoverPlan handover) {
    Map<String, SourceSnapshot.BrokerSnapshot> brokers = new TreeMap<>();
    snapshot.brokers().forEach(it -> brokers.put(it.broker().name(), it));
    if (!List.copyOf(brokers.keySet()).equals(handover.router().sources())) {
      throw new CliException(
          ExitCode.CONFLICT,
          "RocketMQ has the brokers %s, but the handover began with %s"
              .formatted(brokers.keySet(), handover.router().sources()),
          "Start a missing broker. For an added one, migrate into an empty target.");
    }
    return brokers;
  }

  private void complete(HandoverPlan handover, List<BrokerState> brokers) {
    boolean opened = ledger.isOpened();
    if (!opened) {
      requireEqual(copyAndRecount(handover, brokers));
    }
    // Late messages precede the opening, so that they stay before their keys' new messages.
    List<String> differences = copyLate(handover, brokers);
    if (!opened) {
      // The first opening is a resize, so an ordered group finishes the backlog before new
      // messages.
      // gRPC's message groups need that, because RocketMQ's proxy gave them other queues.
      target.configure("topics", topicEntries(handover, true), false);
      ledger.setOpened();
    }
    printer.result(handover, brokers, target);
    if (!differences.isEmpty()) {
      differences.forEach(printer::difference);
      throw new CliException(
          ExitCode.FAILED,
          "RocketMQ was used after the handover; see the differences. The topics are open",
          "Stop all clients of RocketMQ, and run again before you retire it.");
    }
    printer.line("recounted without a difference; start the clients on the target");
  }

  private List<String> copyAndRecount(HandoverPlan handover, List<BrokerState> brokers) {
    QueueRouter router = handover.router();
    copy(router, handover.ranges(), brokers);
    OffsetCopier offsets = new OffsetCopier(target, handover);
    offsets.copy();
    PendingCopier.CopyCounter copies = new PendingCopier.CopyCounter();
    List<PendingCopier> copiers =
        brokers.stream().map(it -> new PendingCopier(target, router, it, copies)).toList();
    long pending = brokers.stream().mapToLong(it -> it.pending().size()).sum();
    listener.onPhase("copying delayed messages, retries and open transactions");
    IntConsumer held = counter(CopyStep.HOLDS, pending);
    copiers.forEach(it -> it.copy(held));

    List<String> differences = new ArrayList<>(recount(router, handover.ranges()));
    listener.onPhase("recounting offsets and held messages");
    differences.addAll(offsets.recount());
    IntConsumer compared = counter(CopyStep.COMPARISON, pending);
    copiers.forEach(it -> differences.addAll(it.recount(compared)));
    return differences;
  }

  private void copy(
      QueueRouter router, List<HandoverPlan.Range> ranges, List<BrokerState> brokers) {
    listener.onPhase("copying messages into " + target.name());
    Map<String, SourceLog> logs =
        brokers.stream().collect(Collectors.toMap(it -> it.cut().broker(), BrokerState::log));
    long total =
        ranges.stream()
            .mapToLong(
                it -> it.end() - new QueueCopier(target, router, it.queue()).next(it.first()))
            .sum();
    IntConsumer copied = counter(CopyStep.MESSAGES, total);
    var _ =
        forEach(
            ranges,
            it -> {
              SourceLog log = Objects.requireNonNull(logs.get(it.queue().broker()));
              new QueueCopier(target, router, it.queue()).copy(log, it.first(), it.end(), copied);
              return it;
            });
  }

  private List<String> recount(QueueRouter router, List<HandoverPlan.Range> ranges) {
    listener.onPhase("recounting messages");
    IntConsumer compared = counter(CopyStep.COMPARISON, CopyListener.UNKNOWN);
    return forEach(
            ranges, it -> new QueueCopier(target, router, it.queue()).recount(it.end(), compared))
        .stream()
        .flatMap(Optional::stream)
        .toList();
  }

  private List<String> copyLate(HandoverPlan handover, List<BrokerState> brokers) {
    listener.onPhase("looking for changes in RocketMQ since the handover");
    QueueRouter router = handover.router();
    SourceSnapshot snapshot = source.snapshot();
    Map<String, SourceSnapshot.BrokerSnapshot> current = brokersOf(snapshot, handover);
    List<String> differences = new ArrayList<>();
    List<BrokerCut> cuts = new ArrayList<>();
    for (BrokerState before : brokers) {
      SourceSnapshot.BrokerSnapshot broker =
          Objects.requireNonNull(current.get(before.cut().broker()));
      BrokerCut cut = new BrokerInspector(source, broker).cut(router::covers);
      cuts.add(cut);
      BrokerState now = scan(handover, broker.broker(), cut);
      differences.addAll(new LateMessageCopier(target, router, before).copyUpTo(now));
    }
    SourceNames names = new SourceNames(snapshot);
    snapshot.topicNames().stream()
        .filter(it -> names.kind(it) instanceof SourceNames.Kind.Plain && !router.covers(it))
        .filter(selection.filters().topics()::contains)
        .forEach(it ->
            differences.add("topic " + it + " is newer than the handover, and is not copied"));
    OffsetCopier.moved(router, handover.cuts(), cuts)
        .ifPresent(groups ->
            differences.add(
                "these groups consumed in RocketMQ after the handover, and get those messages again: "
                    + groups));
    return differences;
  }

  private void requireEqual(List<String> differences) {
    if (!differences.isEmpty()) {
      listener.onPhase("the recount has failed");
      differences.forEach(printer::difference);
      throw new CliException(
          ExitCode.FAILED,
          "the target differs from RocketMQ in " + differences.size() + " places, listed above",
          "The topics stay closed. If nobody has changed the target, report a bug. "
              + (ledger.handover().isPresent()
                  ? "Migrate into an empty target."
                  : "Delete the listed topics on the target, and run again."));
    }
  }

  private IntConsumer counter(CopyStep step, long total) {
    AtomicLong done = new AtomicLong();
    listener.progress(step, 0, total);
    return count -> {
      // The display is not thread-safe, and expects a call for each message.
      synchronized (listener) {
        for (int i = 0; i < count; i++) {
          listener.progress(step, done.incrementAndGet(), total);
        }
      }
    };
  }

  private static <T> List<T> forEach(
      List<HandoverPlan.Range> ranges, Function<HandoverPlan.Range, T> work) {
    return ranges.stream().gather(Gatherers.mapConcurrent(MAX_CONCURRENT_QUEUES, work)).toList();
  }

  private Map<String, Object> unreleasedTopics(ClusterPlan plan, boolean open) {
    Map<String, Object> entries = topicEntries(plan.handover(), open);
    Set<String> existing = target.existing("topics");
    ledger.releasedTopics().stream().filter(existing::contains).forEach(entries::remove);
    return entries;
  }

  private static Map<String, Object> topicEntries(HandoverPlan handover, boolean open) {
    Map<String, Object> entries = new TreeMap<>();
    for (TopicConfig topic : handover.topics()) {
      entries.put(
          topic.name(), ConfigurationEntries.topic(topic, placement(handover, topic), open));
    }
    return entries;
  }

  private static TopicPlacement placement(HandoverPlan handover, TopicConfig topic) {
    return Objects.requireNonNull(handover.router().topics().get(topic.name()));
  }

  private static Map<String, Object> groupEntries(ClusterPlan plan) {
    return plan.groups().stream()
        .collect(Collectors.toMap(GroupConfig::name, ConfigurationEntries::group));
  }
}
