package io.escrowmq.protocol.http.alibaba;

import io.escrowmq.spi.protocol.GrouplessProducer;
import io.escrowmq.spi.protocol.transactions.PullChecks;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionEntry;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.TimeSource;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Serves undecided half messages to producers that poll for them. A message is first returned when
 * its first check-back is due, and then every 10 seconds until it is decided. The attempt counts
 * are lost when the server stops. Thread-safe.
 */
public final class HalfMessagePoller {

  /** How long a returned message is reserved for one producer. */
  public static final Duration LEASE_DURATION = Duration.ofSeconds(10);

  private static final int PAGE = 100;
  private static final int MAX_TRACKED = 10_000;
  private static final int MAX_GROUPS_PER_MESSAGE = 16;
  private static final float LOAD_FACTOR = 0.75f;

  private final TimeSource time;

  /** Whether a lease was evicted, so that any message may have been polled. */
  private boolean evicted;

  /**
   * The leases by transaction handle. Beyond {@link #MAX_TRACKED} entries, the least recently used
   * lease is evicted, and its message may then be returned to a producer too early.
   */
  private final Map<String, CheckLease> leases =
      new LinkedHashMap<>(PAGE, LOAD_FACTOR, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, CheckLease> eldest) {
          evicted |= size() > MAX_TRACKED;
          return size() > MAX_TRACKED;
        }
      };

  private record CheckLease(int times, long firstMs, long endNanos, Set<String> rolledBackBy) {}

  /**
   * A half message that a producer must decide.
   *
   * @param times how often the message was returned, including this time
   * @param firstMs when it was first returned, in milliseconds since the epoch
   */
  public record DueHalfMessage(String handle, Message message, int times, long firstMs) {}

  /**
   * A producer's poll.
   *
   * @param checks the check-back operations of a caller that may decide the transactions
   * @param maxMessages the maximum number of messages
   */
  public record PollRequest(PullChecks checks, AlibabaProducer producer, int maxMessages) {}

  /** Creates a poller without leases. */
  public HalfMessagePoller(TimeSource time) {
    this.time = time;
  }

  /** Reserves and returns the half messages that are due. Blocks. */
  public List<DueHalfMessage> take(PollRequest pollRequest) {
    String group = AlibabaSendRequest.producerGroup(pollRequest.producer().topic());
    List<DueHalfMessage> taken = new ArrayList<>();
    Optional<String> cursor = Optional.empty();
    do {
      TransactionDesk.Page page = pollRequest.checks().open(group, PAGE, cursor);
      for (TransactionEntry entry : page.entries()) {
        if (taken.size() < pollRequest.maxMessages()) {
          take(pollRequest, group, entry).ifPresent(taken::add);
        }
      }
      cursor = page.cursor();
    } while (taken.isEmpty() && cursor.isPresent());
    return taken;
  }

  private Optional<DueHalfMessage> take(PollRequest poll, String group, TransactionEntry entry) {
    GrouplessProducer poller = new GrouplessProducer(poll.producer().user(), "");
    // The time of the next check-back never advances for these producers, because they have no
    // connection on which the broker could send a check-back. A message therefore stays due from
    // its first check-back time on.
    boolean isDue =
        entry
            .open()
            .filter(it -> it.nextCheckAtMs() <= time.nowMs())
            .filter(it -> !GrouplessProducer.ofIdentity(it.sender()).hasOtherUserThan(poller))
            .isPresent();
    Optional<CheckLease> checkLease =
        isDue ? next(entry.handle(), poll.producer()) : Optional.empty();
    return checkLease.flatMap(it ->
        poll.checks()
            .message(entry.handle(), group)
            .map(message -> new DueHalfMessage(entry.handle(), message, it.times(), it.firstMs())));
  }

  /**
   * Reserves the half message for one producer for {@code LEASE_DURATION}. Returns empty if an
   * earlier reservation has not expired, or if the group has answered with a rollback.
   */
  private synchronized Optional<CheckLease> next(String handle, AlibabaProducer producer) {
    CheckLease last = leases.get(handle);
    long now = time.nanos();
    if (last != null
        && (last.endNanos() - now > 0 || last.rolledBackBy().contains(producer.group()))) {
      return Optional.empty();
    }
    CheckLease next =
        new CheckLease(
            last == null ? 1 : last.times() + 1,
            last == null ? time.nowMs() : last.firstMs(),
            now + LEASE_DURATION.toNanos(),
            last == null ? new HashSet<>() : last.rolledBackBy());
    leases.put(handle, next);
    return Optional.of(next);
  }

  /** Whether this poller may have returned the half message to any producer. */
  synchronized boolean wasPolled(String handle) {
    return evicted || leases.containsKey(handle);
  }

  /**
   * Records that a group has no local transaction for a polled half message, which from now on goes
   * only to other groups. Returns false if nothing was recorded.
   */
  synchronized boolean recordRollback(String handle, AlibabaProducer producer) {
    CheckLease lease = leases.get(handle);
    if (lease == null || lease.rolledBackBy().size() >= MAX_GROUPS_PER_MESSAGE) {
      return false;
    }
    lease.rolledBackBy().add(producer.group());
    return true;
  }

  /** Drops the state of a decided transaction. */
  synchronized void forget(String handle) {
    leases.remove(handle);
  }
}
