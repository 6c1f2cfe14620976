package io.escrowmq.broker.offsets;

import io.escrowmq.spi.protocol.PullRequest;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Corrects consumers whose positions date from before a rewind, in which the store went back to an
 * earlier state and lost messages. New messages reuse the offsets of the lost messages, so such a
 * consumer would skip the new ones. A position among the reused offsets is trusted only if the
 * consumer has reached it by pulling from this broker, or if its group has already committed an
 * offset there. A wrong correction causes duplicates, never a loss. Thread-safe; may read the
 * store, but only while a rewind is recorded.
 */
public final class RewindGuard {

  /**
   * If a rewind's lost offsets are not known exactly, a consumer without a stored offset is moved
   * back only within this period after the broker's start. After the period, such a consumer is
   * assumed to have started at the end of the queue on purpose.
   */
  static final Duration RECONNECT_PERIOD = Duration.ofMinutes(15);

  /** The group with which RocketMQ's tools read single messages. */
  private static final String TOOLS_GROUP = "TOOLS_CONSUMER";

  private static final int MAX_TRACKED = 200_000;

  private record GroupQueue(String group, QueueId queue) {}

  private record ClientQueue(String client, String group, QueueId queue) {}

  private final OffsetTable offsets;
  private final TimeSource time;
  private final long startedNs;
  private final Set<ClientQueue> trusted = ConcurrentHashMap.newKeySet();
  private final Map<GroupQueue, Long> servedUntil = new ConcurrentHashMap<>();
  private volatile List<StoreRewind> rewinds = List.of();

  public RewindGuard(OffsetTable offsets, TimeSource time) {
    this.offsets = offsets;
    this.time = time;
    this.startedNs = time.nanos();
  }

  /** Sets the rewinds that are recorded in the store. */
  public void setRewinds(List<StoreRewind> recorded) {
    rewinds = List.copyOf(recorded);
    if (recorded.isEmpty()) {
      trusted.clear();
      servedUntil.clear();
    }
  }

  public List<StoreRewind> rewinds() {
    return rewinds;
  }

  /**
   * Returns the offset to which the consumer must go back, or empty if the pull's offset is
   * trusted.
   */
  public OptionalLong correction(PullRequest pull) {
    if (!affects(pull.queue()) || pull.consumerGroup().equals(TOOLS_GROUP)) {
      return OptionalLong.empty();
    }
    String client = pull.clientId().isEmpty() ? pull.connection().id() : pull.clientId();
    ClientQueue reader = new ClientQueue(client, pull.consumerGroup(), pull.queue());
    if (trusted.contains(reader)) {
      return OptionalLong.empty();
    }
    OptionalLong correction = correction(pull.consumerGroup(), pull.queue(), pull.offset());
    if (correction.isEmpty()) {
      if (trusted.size() >= MAX_TRACKED) {
        trusted.clear();
        servedUntil.clear();
      }
      trusted.add(reader);
    }
    return correction;
  }

  /** Records that a pull of the group has read the queue up to the offset. */
  public void served(String group, QueueId queue, long nextOffset) {
    if (affects(queue)) {
      servedUntil.merge(new GroupQueue(group, queue), nextOffset, Math::max);
    }
  }

  /**
   * Whether a consumer of the group may commit the offset. False if the offset may date from before
   * a rewind, and could skip new messages.
   */
  public boolean mayCommit(String group, QueueId queue, long offset) {
    return !affects(queue)
        || offset <= servedUntil.getOrDefault(new GroupQueue(group, queue), 0L)
        || correction(group, queue, offset).isEmpty();
  }

  /**
   * Returns the offset at which a group without an offset starts if it wants only new messages.
   * Normally that is {@code end}. If a rewind has affected the queue, then within {@code
   * RECONNECT_PERIOD} of the broker's start the result is the first reused offset, because the
   * group may have lost its offset in the rewind.
   */
  public long startOffset(QueueId queue, long end) {
    return rewinds.stream()
        .filter(rewind -> isReconnecting() && affects(rewind, queue))
        .mapToLong(rewind -> rewind.resumeOffset(queue))
        .reduce(end, Math::min);
  }

  /**
   * Returns the offset to which a consumer at this position must go back, or empty if the position
   * is trusted. If the group has a committed offset, the consumer goes back to that offset rather
   * than to the first reused one, because a client that is moved drops the messages that it has
   * fetched and not yet processed.
   */
  private OptionalLong correction(String group, QueueId queue, long position) {
    List<StoreRewind> suspected =
        rewinds.stream().filter(rewind -> rewind.mayFollowLostMessages(queue, position)).toList();
    if (suspected.isEmpty()) {
      return OptionalLong.empty();
    }
    OptionalLong committed = offsets.find(group, queue);
    if (committed.isPresent()) {
      boolean passed =
          suspected.stream().allMatch(rewind -> committed.getAsLong() > rewind.resumeOffset(queue));
      return passed ? OptionalLong.empty() : committed;
    }
    return suspected.stream()
        .filter(rewind -> rewind.exact() || isReconnecting())
        .mapToLong(rewind -> rewind.resumeOffset(queue))
        .min();
  }

  private boolean isReconnecting() {
    return time.nanos() - startedNs < RECONNECT_PERIOD.toNanos();
  }

  private boolean affects(QueueId queue) {
    List<StoreRewind> recorded = rewinds;
    return !recorded.isEmpty() && recorded.stream().anyMatch(rewind -> affects(rewind, queue));
  }

  private static boolean affects(StoreRewind rewind, QueueId queue) {
    return rewind.mayFollowLostMessages(queue, rewind.resumeOffset(queue) + 1);
  }
}
