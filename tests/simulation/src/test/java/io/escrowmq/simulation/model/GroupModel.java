package io.escrowmq.simulation.model;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The messages that one broker still owes to one consumer group. */
public final class GroupModel {
  public static final int DEFAULT_MAX_RETRIES = 2;

  private final TopicModel topic;
  private final Duration retryRetention;
  private final List<PendingDelivery> pending = new ArrayList<>();
  private final DeadLetterModel deadLetters = new DeadLetterModel();

  /** The deliveries whose lease a power cut or a change of mode may have undone. */
  private final Set<PendingDelivery> unsynced = new HashSet<>();

  /**
   * The last final state of each message. A pending delivery or an open dead letter overrides it.
   */
  private final Map<StoredMessage, MessageState> outcomes = new HashMap<>();

  /** The messages that have had two deliveries side by side, each with its own outcome. */
  private final Set<StoredMessage> duplicated = new HashSet<>();

  /** Every final state that a delivery of a message has had, by the message's id. */
  private final Set<Outcome> allOutcomes = new HashSet<>();

  /**
   * The deliveries of deleted messages and cancelled retries, whose leases still block an ordered
   * queue.
   */
  private final List<PendingDelivery> deletedInFlight = new ArrayList<>();

  /** The messages whose resend the broker may have dropped for a newer value. */
  private final Set<StoredMessage> supersededResends = new HashSet<>();

  private GroupSpec spec;
  private boolean keepsUnfinished = true;
  private int maxRetries = DEFAULT_MAX_RETRIES;
  private boolean started;
  private boolean changedMode;

  private long expiredUnread;
  private long expiredCopies;

  private record Outcome(int id, MessageState state) {}

  GroupModel(GroupSpec spec, TopicModel topic, Duration retryRetention) {
    this.spec = spec;
    this.topic = topic;
    this.retryRetention = retryRetention;
  }

  GroupModel copy(TopicModel copiedTopic) {
    GroupModel copy = new GroupModel(spec, copiedTopic, retryRetention);
    copy.pending.addAll(pending);
    copy.deadLetters.copyFrom(deadLetters);
    copy.unsynced.addAll(unsynced);
    copy.outcomes.putAll(outcomes);
    copy.duplicated.addAll(duplicated);
    copy.supersededResends.addAll(supersededResends);
    copy.allOutcomes.addAll(allOutcomes);
    copy.deletedInFlight.addAll(deletedInFlight);
    copy.keepsUnfinished = keepsUnfinished;
    copy.expiredCopies = expiredCopies;
    copy.maxRetries = maxRetries;
    copy.started = started;
    copy.changedMode = changedMode;

    copy.expiredUnread = expiredUnread;
    return copy;
  }

  public GroupSpec spec() {
    return spec;
  }

  public TopicModel topic() {
    return topic;
  }

  public DeadLetterModel deadLetters() {
    return deadLetters;
  }

  public List<PendingDelivery> pending() {
    return List.copyOf(pending);
  }

  /** Whether the broker knows the group's progress. A broadcast consumer keeps its own offsets. */
  public boolean isTracked() {
    return started && spec.mode() != GroupSpec.Mode.BROADCAST;
  }

  /** Returns the number of messages that expired before the group had finished with them. */
  public long expiredUnread() {
    return expiredUnread;
  }

  /** Returns the number of retries and open dead letters that have expired. */
  public long expiredCopies() {
    return expiredCopies;
  }

  public void setKeepsUnfinished(boolean keeps) {
    keepsUnfinished = keeps;
  }

  boolean keeps(StoredMessage message) {
    return keepsUnfinished && isTracked() && unread().contains(message);
  }

  /** Returns the messages of the topic that the group must still receive or acknowledge. */
  public List<StoredMessage> unread() {
    return pending.stream()
        .filter(it -> !it.retry() && it.required())
        .map(PendingDelivery::message)
        .toList();
  }

  /** Returns the unfinished messages for which the group's messages wait after a resize. */
  public List<SentMessage> unfinished(long nowMs) {
    return Stream.concat(
            pending.stream().filter(it -> !it.retry()),
            deletedInFlight.stream().filter(it -> !it.retry() && it.availableAtMs() > nowMs))
        .map(it -> it.message().sent())
        .toList();
  }

  public int maxRetries() {
    return maxRetries;
  }

  public void setMaxRetries(int retries) {
    maxRetries = retries;
  }

  /** Records a consumer's request. A group that starts at the end may skip the earlier messages. */
  public void start() {
    if (!started) {
      started = true;
      topic.stored().forEach(it -> owe(it, true));
    }
  }

  /** Makes the group a new reader of its topic. Retries and dead letters stay. */
  public void forgetProgress() {
    started = false;
    expiredUnread = 0;
    removeOriginals(_ -> true, MessageState.DELETED);
  }

  /** Moves the group within a queue, which also ends the retries of the queue's messages. */
  public void reset(int queue, long offset, long minOffset) {
    for (PendingDelivery it : endedByReset(queue, offset, minOffset)) {
      boolean reopened =
          !it.retry() && it.message().offset() < offset && deadLetters.reopen(it.message());
      end(it, reopened ? MessageState.DEAD : MessageState.SKIPPED);
      if (it.retry() && spec.pops() && it.availableAtMs() > it.copiedAtMs()) {
        deletedInFlight.add(it);
      }
    }
    List<StoredMessage> replayed =
        topic.stored().stream().filter(it -> it.queue() == queue && it.offset() >= offset).toList();
    replayed.forEach(it -> owe(it, true));
    replayed.forEach(deadLetters::closeForReplay);
  }

  /** A reset to the start of a queue spares the retries whose originals have been deleted. */
  public List<PendingDelivery> endedByReset(int queue, long offset, long minOffset) {
    List<StoredMessage> stored = topic.stored();

    return pending.stream()
        .filter(it -> it.message().queue() == queue)
        .filter(it ->
            stored.contains(it.message()) || (offset > minOffset && it.message().offset() < offset))
        .toList();
  }

  /** Changes the way to consume, after all leases have ended. */
  public void changeMode(GroupSpec.Mode mode) {
    spec = new GroupSpec(spec.name(), spec.topic(), mode, spec.filter(), spec.fromEnd());
    changedMode = true;
    if (!spec.pops()) {
      // A pull does not count the attempts of earlier pops.
      unsynced.addAll(pending.stream().filter(it -> it.retry() || it.attempts() > 0).toList());
    }
  }

  /** Whether the group has neither a lease nor a retry. */
  public boolean hasOnlyNewMessages(long nowMs) {
    return pending.stream().allMatch(it -> !it.retry() && it.availableAtMs() == 0)
        && deletedInFlight.stream().allMatch(it -> it.availableAtMs() < nowMs);
  }

  /** Whether a due retry may still be in the retry topic of the group's former mode. */
  public boolean mayAwaitMove(long nowMs) {
    return changedMode && pending.stream().anyMatch(it -> it.retry() && it.availableAtMs() < nowMs);
  }

  /** Records that a consumer has received everything, so the missing retries have expired. */
  public void onDrained(long nowMs) {
    for (PendingDelivery it : pending()) {
      if (it.retry()
          && !supersededResends.contains(it.message())
          && it.availableAtMs() < nowMs
          && !isBlocked(it, nowMs)) {
        end(it, MessageState.DELETED);
        expiredCopies++;
      }
    }
  }

  void apply(TopicModel.Changes changes, long nowMs) {
    changes.added().forEach(it -> owe(it, true));
    expiredUnread += unread().stream().filter(changes.expired()::contains).count();
    expiredUnread +=
        changes.expiredOnArrival().stream().filter(it -> started && spec.matches(it)).count();
    removeOriginals(changes.expired()::contains, MessageState.DELETED);
    removeOriginals(changes.superseded()::contains, MessageState.SUPERSEDED);
    pending.stream().filter(this::isSuperseded).forEach(it -> supersededResends.add(it.message()));
    for (PendingDelivery it : pending()) {
      if (it.retry()
          && (isSuperseded(it) || mayHaveExpired(it.message(), it.copiedAtMs(), nowMs))) {
        replace(it, it.optional());
        if (unsynced.contains(it)) {
          unsynced.add(it.optional());
        }
      }
    }
  }

  private void removeOriginals(Predicate<StoredMessage> deleted, MessageState outcome) {
    List<PendingDelivery> removed =
        pending.stream().filter(it -> !it.retry() && deleted.test(it.message())).toList();
    removed.forEach(it -> end(it, outcome));
    removed.stream().filter(it -> it.availableAtMs() > 0).forEach(deletedInFlight::add);
  }

  private void end(PendingDelivery delivery, MessageState outcome) {
    if (pending.remove(delivery) || pending.remove(delivery.optional())) {
      outcomes.put(delivery.message(), outcome);
      allOutcomes.add(new Outcome(delivery.message().id(), outcome));
    }
  }

  private boolean mayHaveExpired(StoredMessage original, long copiedAtMs, long nowMs) {
    return !keepsUnfinished
        && nowMs - copiedAtMs >= retryRetention.toMillis()
        && !topic.stored().contains(original);
  }

  private boolean isSuperseded(PendingDelivery delivery) {
    return delivery.kind() == PendingDelivery.Kind.RESEND && topic.isOutdated(delivery.message());
  }

  private void owe(StoredMessage message, boolean required) {
    if (started && spec.matches(message.sent()) && !deadLetters.isWithheld(message)) {
      pending.add(PendingDelivery.first(message, required));
    }
  }

  /**
   * Checks a delivery, and returns the message's new state.
   *
   * @param offset empty for a retry
   * @param attempts the number of earlier deliveries, according to the broker
   */
  public PendingDelivery deliver(
      SentMessage message, OptionalLong offset, int attempts, long nowMs, long leaseEndMs) {
    Invariant.DELIVERY.require(spec.matches(message), "%s passed the filter of %s", message, spec);
    List<PendingDelivery> candidates =
        pending.stream()
            .filter(it -> it.message().id() == message.id() && it.offset().equals(offset))
            .toList();
    Invariant.DELIVERY.require(!candidates.isEmpty(), "%s was not owed to %s", message, spec);
    PendingDelivery delivery =
        candidates.stream()
            .filter(it -> isDeliverable(it, attempts, nowMs))
            // Two resends of one letter look alike, so a due copy is matched before a leased one,
            // and a forced copy before a superseded one.
            .max(
                Comparator.<PendingDelivery, Boolean>comparing(
                        it -> it.required() && it.availableAtMs() <= nowMs)
                    .thenComparing(it -> it.required())
                    .thenComparing(it -> !isSuperseded(it)))
            .orElseThrow(() ->
                Invariant.DELIVERY.violation(
                    "%s reached %s too early, or with the wrong count of %s attempts",
                    message, spec, attempts));
    Invariant.COMPACTION.require(
        !isSuperseded(delivery), "%s received the superseded %s", spec, delivery);
    if (!delivery.retry() && spec.mode() != GroupSpec.Mode.POP) {
      checkOrder(delivery, nowMs);
    }
    return replace(delivery, delivery.leased(attempts + 1, leaseEndMs));
  }

  private boolean isDeliverable(PendingDelivery delivery, int attempts, long nowMs) {
    return unsynced.contains(delivery)
        ? attempts <= delivery.attempts()
        : attempts == delivery.attempts()
            && delivery.availableAtMs() <= nowMs
            && !isExhausted(delivery, nowMs);
  }

  private void checkOrder(PendingDelivery delivery, long nowMs) {
    for (PendingDelivery other : pending) {
      Invariant.KEY_ORDER.require(
          other.retry()
              || !other.required()
              || isExhausted(other, nowMs)
              || !other.message().precedes(delivery.message()),
          "%s received %s before it had finished %s",
          spec,
          delivery,
          other);
    }
  }

  /** A retry is delivered once even if the limit was lowered after the failure. */
  private boolean isExhausted(PendingDelivery delivery, long nowMs) {
    return spec.pops()
        && delivery.attempts() > Math.max(maxRetries, delivery.attemptsAtCopy())
        && delivery.availableAtMs() <= nowMs;
  }

  /** An undone delivery leaves the attempts before it, whose leases have ended. */
  private boolean isExhaustedIfUndone(PendingDelivery delivery) {
    return unsynced.contains(delivery)
        && isExhausted(delivery.leased(delivery.attempts() - 1, 0), 0);
  }

  /** Whether the broker must still accept an acknowledgement of this delivery. */
  public boolean isLeased(PendingDelivery delivery, long nowMs) {
    return pending.contains(delivery)
        && delivery.required()
        && !unsynced.contains(delivery)
        && nowMs < delivery.availableAtMs();
  }

  public void acknowledge(PendingDelivery delivery) {
    if (pending.contains(delivery)) {
      deadLetters.endReplay(delivery.message());
    }
    end(delivery, MessageState.FINISHED);
  }

  /** Records an accepted late acknowledgement, which also counts if the redelivery was undone. */
  public void acknowledgeLate(PendingDelivery delivery) {
    acknowledge(
        pending.contains(delivery)
            ? delivery
            : pending.stream()
                .filter(it -> unsynced.contains(it) && it.isRedeliveryOf(delivery))
                .findFirst()
                .orElse(delivery));
  }

  public PendingDelivery changeLease(PendingDelivery delivery, long untilMs) {
    return replace(delivery, delivery.leased(delivery.attempts(), untilMs));
  }

  public void suspend(PendingDelivery delivery, long untilMs) {
    replace(delivery, delivery.leased(delivery.attempts() - 1, untilMs));
  }

  /** Checks that no new message of a higher priority was waiting, unless the two share a queue. */
  public void checkPriority(PendingDelivery delivery, long nowMs) {
    if (spec.topic().equals(Draft.PRIORITY_TOPIC)) {
      for (PendingDelivery other : due(nowMs)) {
        Invariant.PRIORITY.require(
            !topic.stored().contains(other.message())
                || other.attempts() > 0
                || other.message().queue() <= delivery.message().queue(),
            "%s received %s before %s",
            spec,
            delivery,
            other);
      }
    }
  }

  /** Records that the consumer has failed on the message, and wants a retry at the given time. */
  public void fail(PendingDelivery delivery, long retryAtMs) {
    if (delivery.attempts() > maxRetries) {
      giveUp(delivery);
    } else if (spec.pops()) {
      changeLease(delivery, retryAtMs);
    } else {
      deadLetters.endReplay(delivery.message());
      replace(delivery, delivery.retriedAt(retryAtMs));
    }
  }

  public void giveUp(PendingDelivery delivery) {
    end(delivery, MessageState.DEAD);
    deadLetters.expect(delivery.message());
  }

  /** Records that an operator has moved a blocking message to the dead letters. */
  public void skip(StoredMessage message) {
    pendingOf(message).stream().filter(it -> !it.retry()).forEach(this::giveUp);
  }

  public void resend(DeadLetter letter, boolean force, long nowMs) {
    if (!pendingOf(letter.original()).isEmpty()) {
      duplicated.add(letter.original());
    }
    PendingDelivery.Kind kind =
        force || topic.startsAfter(letter.original())
            ? PendingDelivery.Kind.RETRY
            : PendingDelivery.Kind.RESEND;
    deadLetters.markResent(letter);
    pending.add(new PendingDelivery(letter.original(), kind, true, nowMs, 0, 0, nowMs));
  }

  /** Records that an operator has moved or purged a dead letter. */
  public void remove(DeadLetter letter) {

    deadLetters.remove(letter);
  }

  public void markConsumed(DeadLetter letter) {
    duplicated.add(letter.original());
    deadLetters.markResent(letter);
    allOutcomes.add(new Outcome(letter.original().id(), MessageState.FINISHED));
  }

  private PendingDelivery replace(PendingDelivery before, PendingDelivery after) {
    pending.set(pending.indexOf(before), after);
    return after;
  }

  /** Records a power cut. Only the leases of unordered deliveries are not synced. */
  public void onPowerCut() {
    if (spec.mode() == GroupSpec.Mode.POP) {
      pending.stream().filter(it -> it.attempts() > 0).forEach(unsynced::add);
    }
  }

  /** Checks a new message of the dead-letter queue. */
  public void onDeadLetter(SentMessage message, long offset, long storeMs) {
    if (deadLetters.expected(message.id()).isEmpty()) {
      giveUp(
          pending.stream()
              .filter(it -> it.message().id() == message.id() && isExhausted(it, storeMs))
              .findFirst()
              .or(() ->
                  pending.stream()
                      .filter(it -> it.message().id() == message.id() && isExhaustedIfUndone(it))
                      .findFirst())
              .orElseThrow(
                  () -> Invariant.DEAD_LETTERS.violation("%s has not given up %s", spec, message)));
    }
    deadLetters.add(
        new DeadLetter(deadLetters.expected(message.id()).orElseThrow(), offset, storeMs, false));
  }

  /** Checks the start of the dead-letter queue, after all calls of {@link #onDeadLetter}. */
  public void reconcileDeadLetters(long minOffset, long nowMs) {
    for (DeadLetter letter : deadLetters.reconcile(minOffset, nowMs - retryRetention.toMillis())) {
      Invariant.NO_LOSS.require(
          letter.resent() || mayHaveExpired(letter.original(), letter.storeMs(), nowMs),
          "the open %s has expired",
          letter);
      if (!letter.resent()) {
        expiredCopies++;
      }
    }
  }

  /** Returns the deliveries that a consumer must get if it polls until no message comes. */
  public List<PendingDelivery> due(long nowMs) {
    return pending.stream()
        .filter(it -> it.required() && it.availableAtMs() < nowMs && !isBlocked(it, nowMs))
        .toList();
  }

  private boolean isBlocked(PendingDelivery delivery, long nowMs) {
    return spec.mode() == GroupSpec.Mode.ORDERED_POP
        && Stream.concat(pending.stream(), deletedInFlight.stream())
            .anyMatch(it -> it.sharesQueueWith(delivery) && it.availableAtMs() >= nowMs);
  }

  /** Checks the lag, which is the number of unfinished messages and retries. */
  public void checkLag(long lag) {
    long required =
        unread().size() + pending.stream().filter(it -> it.retry() && it.required()).count();
    Invariant.LAG.require(
        lag >= required, "%s has a lag of %s, but %s messages wait", spec, lag, required);
    // A message that does not match the filter counts until a consumer has passed it.
    long possible =
        pending.size() + topic.stored().stream().filter(it -> !spec.matches(it.sent())).count();
    Invariant.LAG.require(lag <= possible, "%s has a lag of %s instead of %s", spec, lag, possible);
  }

  /** Whether the model knows for each message of the topic if the group has passed it. */
  public boolean hasExactProgress() {
    return spec.filter() == GroupSpec.Filter.UNFILTERED
        && pending.stream().allMatch(PendingDelivery::required)
        && topic.stored().stream().noneMatch(deadLetters::isWithheld);
  }

  /** Whether the message has had several deliveries or copies, each with its own outcome. */
  public boolean isDuplicated(StoredMessage message) {
    return duplicated.contains(message) || topic.isReplayed(message.id());
  }

  /** Whether any delivery of any copy of the message has ended in the state. */
  public boolean hasHadOutcome(StoredMessage message, MessageState state) {
    return allOutcomes.contains(new Outcome(message.id(), state));
  }

  /** Returns the messages that have a state, including those that the topic has deleted. */
  public Stream<StoredMessage> messages() {
    return Stream.concat(outcomes.keySet().stream(), pending.stream().map(PendingDelivery::message))
        .distinct();
  }

  /** The broker drops a superseded resend when a consumer reaches it, which no consumer sees. */
  public boolean mayHaveDroppedResend(StoredMessage message) {
    return supersededResends.contains(message);
  }

  /** Returns the deliveries of a message that the group has not finished. */
  public List<PendingDelivery> pendingOf(StoredMessage message) {
    return pending.stream().filter(it -> it.message().equals(message)).toList();
  }

  /** Returns the state of a message that the topic has stored since the group's start. */
  public MessageState stateOf(StoredMessage message, long nowMs) {
    if (!spec.matches(message.sent())) {
      return MessageState.FILTERED;
    }
    List<PendingDelivery> deliveries = pendingOf(message);
    if (deliveries.isEmpty()) {
      Invariant.NO_LOSS.require(
          outcomes.containsKey(message), "%s has no state in %s", message, spec);
      return deadLetters.isOpen(message) ? MessageState.DEAD : outcomes.get(message);
    }
    return spec.pops() && deliveries.stream().anyMatch(it -> it.availableAtMs() > nowMs)
        ? MessageState.IN_FLIGHT
        : MessageState.WAITING;
  }
}
