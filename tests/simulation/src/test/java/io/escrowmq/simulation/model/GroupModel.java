package io.escrowmq.simulation.model;

import io.escrowmq.spi.protocol.letters.MessageDesk.State;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The messages that one broker still owes to one consumer group. */
public final class GroupModel {
  public static final int DEFAULT_MAX_RETRIES = 2;

  private final GroupSpec spec;
  private final TopicModel topic;
  private final Duration retryRetention;
  private final List<PendingDelivery> pending = new ArrayList<>();
  private final DeadLetterModel deadLetters = new DeadLetterModel();

  /** The deliveries whose lease a power cut may have undone. */
  private final Set<PendingDelivery> unsynced = new HashSet<>();

  /** The messages with more than one history, or with a history that has partly expired. */
  private final Set<Integer> ambiguous = new HashSet<>();

  /** The deliveries of deleted messages, whose leases still block an ordered queue. */
  private final List<PendingDelivery> deletedInFlight = new ArrayList<>();

  /** The messages whose dead letters were moved, purged or expired without a resend. */
  private final Set<Integer> abandoned = new HashSet<>();

  private int maxRetries = DEFAULT_MAX_RETRIES;
  private boolean started;

  private long expiredUnread;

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
    copy.ambiguous.addAll(ambiguous);
    copy.deletedInFlight.addAll(deletedInFlight);
    copy.abandoned.addAll(abandoned);
    copy.maxRetries = maxRetries;
    copy.started = started;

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

  /** Returns the messages of the topic that the group must still receive or acknowledge. */
  public List<StoredMessage> unread(long nowMs) {
    return pending.stream()
        .filter(it -> !it.retry() && it.isRequired(nowMs) && topic.isReadable(it.message()))
        .map(PendingDelivery::message)
        .toList();
  }

  /** Returns the unfinished messages for which the group's messages wait after a resize. */
  public List<SentMessage> unfinished(long nowMs) {
    return Stream.concat(
            pending.stream().filter(it -> !it.retry()),
            deletedInFlight.stream().filter(it -> it.availableAtMs() > nowMs))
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
      topic.stored().forEach(it -> owe(it, !spec.fromEnd() && topic.isReadable(it)));
    }
  }

  /** Makes the group a new reader of its topic. Retries and dead letters stay. */
  public void forgetProgress() {
    started = false;
    expiredUnread = 0;
    removeOriginals(_ -> true);
  }

  public void reset(int queue, long offset) {
    pending.removeIf(it -> !it.retry() && it.message().queue() == queue);
    pending.stream().filter(PendingDelivery::retry).forEach(it -> ambiguous.add(it.message().id()));
    ambiguous.addAll(abandoned);
    deadLetters.all().forEach(it -> ambiguous.add(it.original().id()));
    topic.stored().stream()
        .filter(it -> it.queue() == queue && it.offset() >= offset)
        .forEach(it -> owe(it, true));
  }

  void apply(TopicModel.Changes changes, long nowMs) {
    changes.added().forEach(it -> owe(it, true));
    expiredUnread += unread(nowMs).stream().filter(changes.expired()::contains).count();
    removeOriginals(it -> changes.expired().contains(it) || changes.superseded().contains(it));
  }

  private void removeOriginals(Predicate<StoredMessage> deleted) {
    List<PendingDelivery> removed =
        pending.stream().filter(it -> !it.retry() && deleted.test(it.message())).toList();
    pending.removeAll(removed);
    removed.stream().filter(it -> it.availableAtMs() > 0).forEach(deletedInFlight::add);
  }

  private void owe(StoredMessage message, boolean required) {
    if (started && spec.matches(message.sent())) {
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
            // Two resends of one letter look alike, so a due copy is matched before a leased one.
            .max(
                Comparator.<PendingDelivery, Boolean>comparing(
                        it -> it.isRequired(nowMs) && it.availableAtMs() <= nowMs)
                    .thenComparing(it -> it.isRequired(nowMs)))
            .orElseThrow(() ->
                Invariant.DELIVERY.violation(
                    "%s reached %s too early, or with the wrong count of %s attempts",
                    message, spec, attempts));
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
              || !other.isRequired(nowMs)
              || isExhausted(other, nowMs)
              || !other.message().precedes(delivery.message()),
          "%s received %s before it had finished %s",
          spec,
          delivery,
          other);
    }
  }

  private boolean isExhausted(PendingDelivery delivery, long nowMs) {
    return spec.pops() && delivery.attempts() > maxRetries && delivery.availableAtMs() <= nowMs;
  }

  /** Whether the broker must still accept an acknowledgement of this delivery. */
  public boolean isLeased(PendingDelivery delivery, long nowMs) {
    return pending.contains(delivery)
        && !unsynced.contains(delivery)
        && nowMs < delivery.availableAtMs();
  }

  public void acknowledge(PendingDelivery delivery) {
    pending.remove(delivery);
  }

  public PendingDelivery changeLease(PendingDelivery delivery, long untilMs) {
    return replace(delivery, delivery.leased(delivery.attempts(), untilMs));
  }

  public void suspend(PendingDelivery delivery, long untilMs) {
    replace(delivery, delivery.leased(delivery.attempts() - 1, untilMs));
  }

  /** Checks that no new message of a higher priority was waiting, unless the two share a queue. */
  public void checkPriority(PendingDelivery delivery, long nowMs) {
    if (!delivery.retry() && spec.topic().equals(Draft.PRIORITY_TOPIC)) {
      for (PendingDelivery other : due(nowMs)) {
        Invariant.PRIORITY.require(
            other.retry()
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
      replace(delivery, retry(delivery.message(), delivery.attempts(), retryAtMs));
    }
  }

  public void giveUp(PendingDelivery delivery) {
    pending.remove(delivery);
    deadLetters.expect(delivery.message());
  }

  public void resend(DeadLetter letter, long nowMs) {
    if (letter.resent()) {
      ambiguous.add(letter.original().id());
    }
    deadLetters.markResent(letter);
    pending.add(retry(letter.original(), 0, nowMs));
  }

  /** Records that an operator has moved or purged a dead letter. */
  public void remove(DeadLetter letter) {
    (letter.resent() ? ambiguous : abandoned).add(letter.original().id());
    deadLetters.remove(letter);
  }

  public void markConsumed(DeadLetter letter) {
    ambiguous.add(letter.original().id());
    deadLetters.markResent(letter);
  }

  private PendingDelivery retry(StoredMessage message, int attempts, long atMs) {
    return new PendingDelivery(message, true, atMs + retryRetention.toMillis(), attempts, atMs);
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
              .orElseThrow(
                  () -> Invariant.DEAD_LETTERS.violation("%s has not given up %s", spec, message)));
    }
    deadLetters.add(
        new DeadLetter(deadLetters.expected(message.id()).orElseThrow(), offset, storeMs, false));
  }

  /** Checks the start of the dead-letter queue, after all calls of {@link #onDeadLetter}. */
  public void reconcileDeadLetters(long minOffset, long nowMs, boolean outage) {
    deadLetters
        .reconcile(minOffset, nowMs - retryRetention.toMillis())
        .forEach(it -> (it.resent() || outage ? ambiguous : abandoned).add(it.original().id()));
  }

  /** Returns the deliveries that a consumer must get if it polls until no message comes. */
  public List<PendingDelivery> due(long nowMs) {
    return pending.stream()
        .filter(it -> it.isRequired(nowMs) && it.availableAtMs() < nowMs && !isBlocked(it, nowMs))
        .filter(it -> it.retry() || topic.isReadable(it.message()))
        .toList();
  }

  private boolean isBlocked(PendingDelivery delivery, long nowMs) {
    return spec.mode() == GroupSpec.Mode.ORDERED_POP
        && Stream.concat(pending.stream(), deletedInFlight.stream())
            .anyMatch(it -> it.sharesQueueWith(delivery) && it.availableAtMs() >= nowMs);
  }

  /** Checks the lag, which is the number of unfinished messages and retries. */
  public void checkLag(long lag, long nowMs) {
    long required =
        unread(nowMs).size()
            + pending.stream().filter(it -> it.retry() && it.isRequired(nowMs)).count();
    Invariant.LAG.require(
        lag >= required, "%s has a lag of %s, but %s messages wait", spec, lag, required);
    // A message that does not match the filter counts until a consumer has passed it.
    long possible =
        pending.size() + topic.readable().stream().filter(it -> !spec.matches(it.sent())).count();
    Invariant.LAG.require(lag <= possible, "%s has a lag of %s instead of %s", spec, lag, possible);
  }

  /** Whether the model knows for each message of the topic if the group has passed it. */
  public boolean hasExactProgress(long nowMs) {
    return spec.filter() == GroupSpec.Filter.UNFILTERED
        && pending.stream().allMatch(it -> it.retry() || it.isRequired(nowMs));
  }

  /** Returns the states that the history of a message may show for this group. */
  public Set<State> statesOf(StoredMessage message, long nowMs) {
    Optional<PendingDelivery> delivery =
        pending.stream().filter(it -> it.message().equals(message)).findFirst();
    if (!spec.matches(message.sent())) {
      return EnumSet.of(State.NOT_SUBSCRIBED, State.WAITING, State.CONSUMED);
    }
    if (ambiguous.contains(message.id())
        || topic.isReplayed(message.id())
        || delivery.filter(it -> !it.isRequired(nowMs)).isPresent()) {
      return EnumSet.allOf(State.class);
    }
    boolean dead =
        abandoned.contains(message.id())
            || deadLetters.all().stream()
                .anyMatch(it -> it.original().equals(message) && !it.resent());
    return delivery
        .map(GroupModel::statesOf)
        .orElse(EnumSet.of(dead ? State.DEAD : State.CONSUMED));
  }

  private static Set<State> statesOf(PendingDelivery delivery) {
    if (delivery.retry()) {
      return EnumSet.of(State.RETRYING);
    }
    return delivery.availableAtMs() == 0
        ? EnumSet.of(State.WAITING)
        : EnumSet.of(State.WAITING, State.RETRYING);
  }
}
