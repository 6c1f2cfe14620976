package io.escrowmq.broker.consuming;

import io.escrowmq.broker.filter.MessageFilter;
import io.escrowmq.broker.filter.ReplayFilter;
import io.escrowmq.broker.filter.ReplayGate;
import io.escrowmq.broker.layouts.KeyLimits;
import io.escrowmq.broker.layouts.LockingGroups;
import io.escrowmq.broker.layouts.ResizeGate;
import io.escrowmq.broker.members.ConsumerGroups;
import io.escrowmq.broker.pop.RecordedMessages;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.broker.topics.ReadChecks;
import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.protocol.readers.KeyOrder;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.List;
import java.util.function.LongPredicate;

/**
 * Limits the size of a pull, and the offsets that it may receive. A pull is ordered, and so subject
 * to the {@link ResizeGate}, if its group has locked the queue. Thread-safe; may block.
 */
final class PullLimits {

  private static final int FILTERED_READ_MESSAGES = 1024;

  /** The message limit of a pull that accepts record batches. The byte limit applies as usual. */
  private static final int MAX_BATCHED_MESSAGES = 32_768;

  private final BrokerSettings.Limits limits;
  private final ReadChecks checks;
  private final ResizeGate gate;
  private final QueueLocks locks;
  private final ConsumerGroups consumers;
  private final RecordedMessages recorded;

  PullLimits(
      ReadChecks checks,
      QueueLocks locks,
      ConsumerGroups consumers,
      RecordedMessages recorded,
      BrokerSettings.Limits limits) {
    this.recorded = recorded;
    this.limits = limits;
    this.checks = checks;
    this.gate = checks.resizeGate();
    this.locks = locks;
    this.consumers = consumers;
  }

  ReadLimits readLimits(PendingPull pull) {
    int requestedBytes = pull.request.maxBytes();
    int bytes =
        requestedBytes == Integer.MAX_VALUE
            ? limits.pullBytes()
            : Math.clamp(requestedBytes, 1, limits.maxPullBytes());
    return pull.filter.matchesAll()
        ? new ReadLimits(maxMessages(pull), bytes)
        : new ReadLimits(FILTERED_READ_MESSAGES, bytes);
  }

  int maxMessages(PendingPull pull) {
    PendingPull.KeyedRead keyed = pull.keyed;
    // Each screened message can add a row to the batch of its round.
    int limit =
        keyed != null && keyed.screened()
            ? Math.min(limits.maxPullMessages(), FILTERED_READ_MESSAGES)
            : limits.maxPullMessages();
    boolean batches = pull.acceptsStoredBatches();
    return Math.clamp(
        pull.request.maxMessages(), 1, batches ? Math.max(limit, MAX_BATCHED_MESSAGES) : limit);
  }

  /** Whether the pull must wait, even if its queue has more messages. */
  boolean isHeld(PendingPull pull) {
    return checks.isPaused(pull.request.consumerGroup())
        || (pull.takesTurns && pull.cursor.blocksPulls())
        || pull.nextOffset >= limit(pull)
        || isHeldForKeys(pull)
        || isHeldForOtherMember(pull)
        || (pull.nextOffset
                >= checks.replayGate().limit(pull.request.consumerGroup(), pull.request.queue())
            && isScreened(pull));
  }

  private boolean isHeldForOtherMember(PendingPull pull) {
    PendingPull.FilterStop stop = pull.filterStop;
    return stop != null && stop.offset() == pull.nextOffset && stop.version() == filtersVersion();
  }

  long filtersVersion() {
    return consumers.filters().version();
  }

  private boolean isHeldForKeys(PendingPull pull) {
    PendingPull.KeyedRead keyed = pull.keyed;
    return keyed != null
        && (recorded.hintOf(pull.cursor).full()
            || (pull.nextOffset >= keyed.stoppedAt()
                && keyed.stoppedAt() >= keyLimits(pull).limit()));
  }

  /** Whether a recorded message may have become due since the pull looked for one. */
  boolean hasMissedWakeUp(PendingPull pull) {
    PendingPull.KeyedRead keyed = pull.keyed;
    return keyed != null && keyed.wakeUps() != recorded.hintOf(pull.cursor).wakeUps();
  }

  KeyLimits keyLimits(PendingPull pull) {
    PullRequest request = pull.request;
    return request.reader().order() == KeyOrder.NONE
        ? KeyLimits.NONE
        : gate.keyLimits(request.consumerGroup(), request.queue(), pull.nextOffset);
  }

  /** Returns the filter for one read. Only one that matches all may read stored record batches. */
  MessageFilter filterOf(PendingPull pull) {
    PullRequest request = pull.request;
    MessageFilter filter =
        checks
            .replays()
            .filter(request.consumerGroup(), request.queue(), pull.nextOffset, pull.filter);
    return filter.matchesAll() && isScreened(pull) ? new ReplayFilter(filter, _ -> false) : filter;
  }

  /** A broadcasting member has no offset to which a release could return. */
  private boolean isScreened(PendingPull pull) {
    PullRequest request = pull.request;
    return checks.replayGate().screens(request.consumerGroup(), request.queue())
        && !consumers.broadcasts(request.connection(), request.consumerGroup());
  }

  /**
   * The records that a pull may pass, and the filter for those that it receives.
   *
   * @param skipTo if there are no records, the pull passes the messages below this offset
   */
  record ReadableRecords(List<Message> records, MessageFilter filter, long skipTo) {}

  /** Returns the records that the pull may pass. If all are finished, the pull passes them. */
  ReadableRecords readable(PendingPull pull, List<Message> records, MessageFilter filter) {
    long from = pull.nextOffset;
    List<Message> allowed = unfinished(pull, records);
    if (!isScreened(pull)) {
      return new ReadableRecords(allowed, filter, 0);
    }
    PullRequest request = pull.request;
    if (filter.matchesAll()) {
      // The screening has begun since the read, whose record batches it cannot inspect.
      return new ReadableRecords(List.of(), filter, 0);
    }
    ReplayGate.Screening screening =
        checks.replayGate().screen(request.consumerGroup(), request.queue(), from, allowed, filter);
    return new ReadableRecords(
        allowed.stream()
            .takeWhile(it ->
                it.queueOffset() >= screening.skipTo() && it.queueOffset() < screening.limit())
            .toList(),
        screening.filter(),
        screening.skipTo());
  }

  /**
   * Whether the client must learn of skipped messages at once, so that it commits their offsets.
   */
  boolean mustCommit(PendingPull pull) {
    PullRequest request = pull.request;
    return ((isGated(request) || request.reader().reports())
            && gate.passesEnd(request.queue(), request.offset(), pull.nextOffset))
        || (pull.nextOffset > request.offset()
            && checks.replays().isReplaying(request.consumerGroup(), request.queue()));
  }

  private List<Message> unfinished(PendingPull pull, List<Message> records) {
    List<Message> allowed = belowLimit(pull, records);
    LongPredicate unacknowledged = pull.unacknowledged;
    if (unacknowledged == null || allowed.isEmpty()) {
      return allowed;
    }
    List<Message> unfinished =
        allowed.stream().filter(it -> unacknowledged.test(it.queueOffset())).toList();
    if (unfinished.isEmpty()) {
      pull.nextOffset = allowed.getLast().queueOffset() + 1;
    }
    return unfinished;
  }

  /**
   * Returns the records before the limit of a resize. A record batch is written at once, so it
   * never spans a limit. If compaction has left none before the limit, the pull advances to the
   * limit.
   */
  private List<Message> belowLimit(PendingPull pull, List<Message> records) {
    long limit = records.isEmpty() ? ResizeGate.NO_LIMIT : limit(pull);
    if (limit == ResizeGate.NO_LIMIT) {
      return records;
    }
    if (records.getFirst().queueOffset() >= limit) {
      pull.nextOffset = Math.max(pull.nextOffset, limit);
    }
    return records.stream().takeWhile(it -> it.queueOffset() < limit).toList();
  }

  private long limit(PendingPull pull) {
    PullRequest request = pull.request;
    return isGated(request)
        ? gate.limit(request.consumerGroup(), request.queue(), pull.nextOffset)
        : ResizeGate.NO_LIMIT;
  }

  private boolean isGated(PullRequest request) {
    String topic = request.queue().topic();
    if (!gate.isResized(topic) || request.reader().reports()) {
      return false;
    }
    LockingGroups stored = checks.topics().layouts().lockingGroups();
    String group = request.consumerGroup();
    boolean locked =
        locks.holder(group, request.queue()).isPresent()
            || (locks.mayLackLocks() && stored.contains(topic, group));
    // A broadcasting member may lock its queues, but commits no offset that could end a wait.
    if (!locked || consumers.broadcasts(request.connection(), group)) {
      return false;
    }
    stored.add(topic, group);
    return true;
  }
}
