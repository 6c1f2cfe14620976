package io.escrowmq.broker.streams;

import io.escrowmq.broker.outbox.RestoredMessageFinder;
import io.escrowmq.broker.outbox.RestoredMessageFinder.History;
import io.escrowmq.broker.recovery.QuarantineDecision.Action;
import io.escrowmq.broker.recovery.QuarantineDecisionTable.StoredDecision;
import io.escrowmq.broker.recovery.QuarantinedMessage;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.runtime.AppendWaiters;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.broker.topics.TopicManager;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/**
 * Lets an application count each message of a restored sender once, and only if its transaction
 * exists: the first copy counts, unless an operator has discarded it. A task has only one position,
 * so its queue stops at a lost message, until the sender sends that message again or an operator
 * decides. The sender's event lists the lost messages ahead of the task as quarantined.
 *
 * <p>In place of a stamp, such an entry has the id of its report, so that a later copy finds the
 * decision. Thread-safe; blocks.
 */
public final class StreamQuarantine implements BrokerFeature {

  private static final long UPDATE_INTERVAL_MS = 1_000;
  private static final ReadLimits LISTING_LIMITS = new ReadLimits(1_024, 4 << 20);

  private final MessageLog log;
  private final TopicManager topics;
  private final RecoveryLog recovery;
  private final RestoredMessageFinder finder;
  private final ApplicationRegistry registry;
  private final AppendWaiters<WaitingFetch> fetchWaiters;

  /** The listed messages. Changed under this object's lock. */
  private final Map<MessageKey, QuarantinedMessage> held = new ConcurrentHashMap<>();

  /** The offsets at which reads return nothing until the next update. */
  private final Map<QueueKey, Long> stops = new ConcurrentHashMap<>();

  /** The offsets below which the lost messages are listed. */
  private final Map<QueueKey, Long> listedTo = new ConcurrentHashMap<>();

  private long consideredRevision = -1;

  private record MessageKey(String application, String id, String report) {
    static MessageKey of(QuarantinedMessage it) {
      return new MessageKey(it.group(), it.messageId(), it.stamp());
    }
  }

  private record QueueKey(String application, QueueId queue) {}

  private enum Outcome {
    COUNT,
    OMIT,
    /** The outcome depends on a list that is not complete, or on an earlier copy. */
    WAIT,
    HOLD
  }

  /** The outcome for a message, and its entries under the reports of its copies. */
  private record Verdict(Outcome outcome, List<QuarantinedMessage> entries) {}

  /** Loads the listed messages. */
  StreamQuarantine(
      MessageLog log,
      TopicManager topics,
      RecoveryLog recovery,
      RestoredMessageFinder finder,
      ApplicationRegistry registry,
      AppendWaiters<WaitingFetch> fetchWaiters) {
    this.log = log;
    this.topics = topics;
    this.recovery = recovery;
    this.finder = finder;
    this.registry = registry;
    this.fetchWaiters = fetchWaiters;
    senderReports()
        .flatMap(id -> recovery.replays().heldIn(id).filter(it -> it.stamp().equals(id.text())))
        .forEach(it -> held.put(MessageKey.of(it), it));
  }

  private Stream<RecoveryId> senderReports() {
    return recovery.reports().stream()
        .filter(it -> it.kind() == RecoveryKind.SENDER_REWOUND)
        .map(RecoveryReport::id);
  }

  /** Decides on consecutive records of an input queue. */
  EventPacker.Selection select(String application, List<Message> records) {
    Map<Long, Verdict> verdicts = verdictsOn(application, records);
    if (verdicts.isEmpty() && held.isEmpty()) {
      return EventPacker.Selection.all(records);
    }
    List<Message> passed = new ArrayList<>();
    Set<Long> omitted = new HashSet<>();
    for (Message record : records) {
      Verdict verdict = verdicts.get(record.queueOffset());
      Outcome outcome = verdict == null ? Outcome.COUNT : verdict.outcome();
      if (outcome == Outcome.WAIT || outcome == Outcome.HOLD) {
        break;
      }
      if (outcome == Outcome.OMIT) {
        omitted.add(record.queueOffset());
      }
      passed.add(record);
    }
    if (!held.isEmpty()) {
      unlistPassed(application, passed);
    }
    return new EventPacker.Selection(passed, omitted);
  }

  private Map<Long, Verdict> verdictsOn(String application, List<Message> records) {
    Map<Long, History> histories = finder.find(records);
    if (histories.isEmpty()) {
      return Map.of();
    }
    Map<Long, List<QuarantinedMessage>> entries = new HashMap<>();
    for (Message record : records) {
      History history = histories.get(record.queueOffset());
      if (history != null) {
        entries.put(record.queueOffset(), entriesOf(application, record, history));
      }
    }
    var decisions =
        recovery.decisions().find(entries.values().stream().flatMap(List::stream).toList());
    Map<Long, Verdict> verdicts = new HashMap<>();
    histories.forEach((offset, history) -> {
      List<QuarantinedMessage> copies = entries.getOrDefault(offset, List.of());
      verdicts.put(
          offset,
          new Verdict(
              outcomeOf(history, copies, decisions.andThen(it -> it.map(StoredDecision::action))),
              copies));
    });
    return verdicts;
  }

  /** In a compacted topic, a copy replaces the earlier ones, which may be deleted unread. */
  private List<QuarantinedMessage> entriesOf(String application, Message message, History history) {
    boolean compacted =
        topics.configured(message.topic()).filter(TopicAttributes::isCompacted).isPresent();
    return Stream.concat(
            compacted ? Stream.empty() : history.earlier().stream(), history.loss().stream())
        .map(report ->
            new QuarantinedMessage(
                application,
                RestoredMessageFinder.idOf(message),
                message.topic(),
                String.join(" ", message.keys()),
                new QueueId(message.topic(), message.queue()),
                message.queueOffset(),
                message.storeTimeMs(),
                report.text(),
                QuarantinedMessage.Reason.NO_TRANSACTION))
        .toList();
  }

  private Outcome outcomeOf(
      History history,
      List<QuarantinedMessage> copies,
      Function<QuarantinedMessage, Optional<Action>> decisions) {
    if (history.undecided()) {
      return Outcome.WAIT;
    }
    boolean lost = history.loss().isPresent();
    for (QuarantinedMessage earlier : copies.subList(0, copies.size() - (lost ? 1 : 0))) {
      Optional<Action> decision = decisions.apply(earlier);
      if (!decision.equals(Optional.of(Action.DISCARD))) {
        // An operator can still discard a listed copy.
        return decision.isEmpty() && held.containsKey(MessageKey.of(earlier))
            ? Outcome.WAIT
            : Outcome.OMIT;
      }
    }
    return lost ? ofLost(history, decisions.apply(copies.getLast())) : Outcome.COUNT;
  }

  private static Outcome ofLost(History history, Optional<Action> decision) {
    return decision
        .map(it -> it == Action.DISCARD ? Outcome.OMIT : Outcome.COUNT)
        .orElse(history.sentAgain() ? Outcome.COUNT : Outcome.HOLD);
  }

  /** Whether a read from this offset would return nothing. Does not block. */
  boolean isStopped(String application, QueueId queue, long from) {
    return !stops.isEmpty() && stops.getOrDefault(new QueueKey(application, queue), -1L) == from;
  }

  /**
   * Called if a read could not pass its first message. Lists the next page of the lost messages
   * behind that message, so that one decision covers them all, and then lets the reads wait.
   */
  void onBlocked(String application, QueueId queue, long from) {
    QueueKey key = new QueueKey(application, queue);
    List<QuarantinedMessage> first = new ArrayList<>();
    long next = findHeld(key, from, new ReadLimits(1, 1), first);
    if (!first.isEmpty()) {
      if (!list(first)) {
        next = Math.max(next, listedTo.getOrDefault(key, 0L));
      }
      List<QuarantinedMessage> later = new ArrayList<>();
      long end = log.bounds(queue).max();
      next = next < end ? findHeld(key, next, LISTING_LIMITS, later) : next;
      boolean _ = list(later);
      listedTo.put(key, next);
      if (next < end) {
        return;
      }
    }
    stops.put(key, from);
  }

  /** Adds the messages to hold to a list, and returns the next offset to examine. */
  private long findHeld(
      QueueKey key, long from, ReadLimits limits, List<QuarantinedMessage> found) {
    try (MessageBatch batch = log.read(key.queue(), from, limits)) {
      verdictsOn(key.application(), batch.messages()).values().stream()
          .filter(it -> it.outcome() == Outcome.HOLD)
          .forEach(it -> found.add(it.entries().getLast()));
      return batch.messages().isEmpty()
          ? log.bounds(key.queue()).max()
          : batch.messages().getLast().queueOffset() + 1;
    }
  }

  /** Returns whether a message was not listed before. */
  private synchronized boolean list(List<QuarantinedMessage> messages) {
    List<QuarantinedMessage> added =
        messages.stream().filter(it -> !held.containsKey(MessageKey.of(it))).toList();
    write(added, it -> recovery.replays().held(reportOf(it), it));
    added.forEach(it -> held.put(MessageKey.of(it), it));
    return !added.isEmpty();
  }

  /** Removes the entries of messages that a task has passed, for whatever reason. */
  private void unlistPassed(String application, List<Message> passed) {
    List<String> reports = senderReports().map(RecoveryId::text).toList();
    List<QuarantinedMessage> listed = new ArrayList<>();
    for (Message message : passed) {
      String id = message.isRecordBatch() ? "" : RestoredMessageFinder.idOf(message);
      reports.stream()
          .flatMap(it -> Stream.ofNullable(held.get(new MessageKey(application, id, it))))
          .filter(
              it -> it.queue().queue() == message.queue() && it.offset() == message.queueOffset())
          .forEach(listed::add);
    }
    if (!listed.isEmpty()) {
      unlist(listed);
    }
  }

  private synchronized void unlist(List<QuarantinedMessage> messages) {
    write(messages, it -> recovery.replays().notHeld(reportOf(it), it));
    messages.forEach(it -> held.remove(MessageKey.of(it)));
  }

  private void write(
      List<QuarantinedMessage> messages, Function<QuarantinedMessage, Mutation> change) {
    if (!messages.isEmpty()) {
      Stream<RecoveryId> reports = messages.stream().map(StreamQuarantine::reportOf).distinct();
      recovery.write(
          Stream.concat(messages.stream().map(change), reports.map(recovery.replays()::revision))
              .toList());
    }
  }

  private static RecoveryId reportOf(QuarantinedMessage entry) {
    return new RecoveryId(entry.stamp());
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(UPDATE_INTERVAL_MS, "checking the streams' quarantined messages", this::update);
  }

  private void update() {
    Set<String> stopped =
        stops.keySet().stream().map(QueueKey::application).collect(Collectors.toSet());
    if (!stopped.isEmpty()) {
      stops.clear();
      fetchWaiters.wake(it -> stopped.contains(it.application()));
    }
    if (!registry.all().isEmpty()) {
      finder.pollPeers();
    }
    if (held.isEmpty()) {
      listedTo.clear();
      return;
    }
    unlist(held.values().stream().filter(it -> registry.find(it.group()).isEmpty()).toList());
    long revision = recovery.revision();
    if (revision != consideredRevision) {
      held.values().stream()
          .collect(Collectors.groupingBy(StreamQuarantine::reportOf))
          .forEach(this::unlistSentAgain);
      consideredRevision = revision;
    }
  }

  private void unlistSentAgain(RecoveryId report, List<QuarantinedMessage> messages) {
    messages.stream()
        .gather(Gatherers.windowFixed(LISTING_LIMITS.maxMessages()))
        .forEach(page -> {
          Set<String> ids =
              finder.sentAgain(report, page.stream().map(QuarantinedMessage::messageId).toList());
          unlist(page.stream().filter(it -> ids.contains(it.messageId())).toList());
        });
  }
}
