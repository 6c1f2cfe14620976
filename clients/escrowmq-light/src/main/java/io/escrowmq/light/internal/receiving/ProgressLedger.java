package io.escrowmq.light.internal.receiving;

import io.escrowmq.light.internal.LeaseReceipt;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * The leases of one reader in one queue, and the outcomes that the broker does not have yet. Holds
 * no message. Not thread-safe.
 */
final class ProgressLedger {

  /** Two renewals in a row may fail before a lease expires. */
  private static final int RENEWALS_PER_LEASE = 3;

  private final long leaseNanos;

  /** The leases by offset, oldest first. A finished message keeps its lease until its DONE. */
  private final SequencedMap<Long, MessageLease> leases = new LinkedHashMap<>();

  private final TreeMap<Long, ProgressReport.Entry> unsent = new TreeMap<>();

  /** The DONE entries that wait for a checkpoint. */
  private final Set<ProgressReport.Entry> uncovered = new HashSet<>();

  /** The lowest offset that was given to the broker since the last fetch began, for each key. */
  private final Map<String, Long> stoppedKeys = new HashMap<>();

  /** The number of entries that stop a key, and that the broker has not accepted. */
  private int openStops;

  ProgressLedger(long leaseMs) {
    this.leaseNanos = TimeUnit.MILLISECONDS.toNanos(leaseMs);
  }

  /**
   * Records a leased delivery. Returns null if the reader still has the message, or its outcome.
   */
  @Nullable MessageLease onLeased(
      long offset, String key, long storeMs, @Nullable LeaseReceipt receipt, long nowNanos) {
    MessageLease known = leases.get(offset);
    if (known == null && unsent.containsKey(offset)) {
      return null;
    }
    MessageLease lease = known == null ? new MessageLease(offset, key) : known;
    leases.put(offset, lease);
    lease.receipt = receipt;
    lease.storeMs = storeMs;
    lease.lost = false;
    lease.taken = false;
    lease.expiryNanos = nowNanos + leaseNanos;
    lease.renewAtNanos = nowNanos + (lease.alone ? 0 : leaseNanos / RENEWALS_PER_LEASE);
    return known == null ? lease : null;
  }

  /**
   * Forgets the lease at the offset of a popped message, unless the message is its duplicate. It is
   * none if the offset has been reused, or if a replay has delivered an earlier message of its key.
   */
  void forgetOutdated(long offset, long storeMs, boolean ordered) {
    MessageLease known = leases.get(offset);
    if (known != null && (known.storeMs != storeMs || (ordered && hasNewerPredecessor(known)))) {
      known.lost = true;
      known.replaced = true;
      forget(known);
    }
  }

  private boolean hasNewerPredecessor(MessageLease lease) {
    return leases.sequencedValues().reversed().stream()
        .takeWhile(it -> !it.equals(lease))
        .anyMatch(it -> it.offset < lease.offset && it.key.equals(lease.key));
  }

  MessageLease createLease(long offset, String key, long nowNanos) {
    MessageLease lease = new MessageLease(offset, key);
    lease.expiryNanos = nowNanos + leaseNanos;
    leases.put(offset, lease);
    renew(lease, nowNanos);
    return lease;
  }

  void renew(MessageLease lease, long nowNanos) {
    lease.renewAtNanos = nowNanos + leaseNanos / RENEWALS_PER_LEASE;
    ProgressReport.Entry other = unsent.get(lease.offset);
    if (lease.equals(leases.get(lease.offset)) && (other == null || other.outcome().isRenewal())) {
      ReportedOutcome outcome = lease.alone ? ReportedOutcome.ALONE : ReportedOutcome.RUNNING;
      put(new ProgressReport.Entry(lease.offset, lease.key, outcome, false));
    }
  }

  void renewDue(long nowNanos) {
    for (MessageLease lease : leases.values()) {
      if (!lease.lost && nowNanos - lease.renewAtNanos >= 0) {
        renew(lease, nowNanos);
      }
    }
  }

  void forget(MessageLease lease) {
    if (leases.remove(lease.offset, lease)) {
      unsent.remove(lease.offset);
    }
  }

  void settle(long offset, String key, boolean ordered, ReportedOutcome outcome) {
    leases.remove(offset);
    boolean stops = ordered && outcome.stopsKey();
    if (stops) {
      stoppedKeys.merge(key, offset, Math::min);
      openStops++;
    }
    put(new ProgressReport.Entry(offset, key, outcome, stops));
  }

  /** Records a DONE. Until its checkpoint, the lease is renewed, but no longer as ALONE. */
  void finish(MessageLease lease, boolean needsCheckpoint, long nowNanos) {
    if (lease.replaced) {
      return;
    }
    var done = new ProgressReport.Entry(lease.offset, lease.key, ReportedOutcome.DONE, false);
    if (!needsCheckpoint) {
      put(done);
      return;
    }
    uncovered.add(done);
    if (lease.alone) {
      lease.alone = false;
      renew(lease, nowNanos);
    }
  }

  private void put(ProgressReport.Entry entry) {
    ProgressReport.Entry replaced = unsent.put(entry.offset(), entry);
    openStops -= replaced != null && replaced.stopsKey() ? 1 : 0;
  }

  List<ProgressReport.Entry> uncovered() {
    return List.copyOf(uncovered);
  }

  boolean hasUncovered() {
    return !uncovered.isEmpty();
  }

  /** Records that a checkpoint covers these results of {@link #uncovered}. */
  void onCovered(List<ProgressReport.Entry> entries) {
    entries.stream().filter(uncovered::remove).forEach(this::put);
  }

  /** Leaves the leases of these results of {@link #uncovered} to expire. */
  void onNotCovered(List<ProgressReport.Entry> entries) {
    entries.stream().filter(uncovered::remove).forEach(entry -> leases.remove(entry.offset()));
  }

  /** Removes the entries of the next report, whose dead letters must agree in {@code keyWaits}. */
  List<ProgressReport.Entry> takeUnsent() {
    List<ProgressReport.Entry> entries = new ArrayList<>();
    ReportedOutcome failure = null;
    while (!unsent.isEmpty() && entries.size() < ProgressReport.MAX_ENTRIES) {
      ReportedOutcome next = unsent.firstEntry().getValue().outcome();
      if (next.mayBeDeadLetter()) {
        if (failure != null && failure.keyWaits() != next.keyWaits()) {
          break;
        }
        failure = next;
      }
      entries.add(unsent.pollFirstEntry().getValue());
    }
    return entries;
  }

  /** Takes back the entries of a report that is not repeated. Later outcomes replace them. */
  void restore(List<ProgressReport.Entry> entries) {
    for (ProgressReport.Entry entry : entries) {
      ProgressReport.Entry later = unsent.get(entry.offset());
      if (later == null || (later.outcome().isRenewal() && !entry.outcome().isRenewal())) {
        put(entry);
      } else if (entry.stopsKey()) {
        openStops--;
      }
    }
  }

  void onAccepted(List<ProgressReport.Entry> entries, Set<Long> stale, long sentNanos) {
    for (ProgressReport.Entry entry : entries) {
      openStops -= entry.stopsKey() ? 1 : 0;
      MessageLease lease = leases.get(entry.offset());
      if (lease != null && entry.outcome().isRenewal()) {
        lease.lost = stale.contains(entry.offset());
        lease.taken = lease.lost;
        lease.expiryNanos = sentNanos + leaseNanos;
      } else if (lease != null && entry.outcome().kind() == ReportedOutcome.Kind.DONE) {
        forget(lease);
      }
    }
  }

  /** Forgets all leases and outcomes, including those of a report in flight. */
  void discard() {
    leases.values().forEach(lease -> lease.lost = true);
    leases.clear();
    unsent.clear();
    uncovered.clear();
    openStops = 0;
  }

  boolean hasUnsent() {
    return !unsent.isEmpty();
  }

  boolean hasLeases() {
    return !leases.isEmpty();
  }

  boolean blocksFetching() {
    return openStops > 0 || unsent.size() >= ProgressReport.MAX_ENTRIES;
  }

  /** Records that a fetch begins, whose response the broker builds with all stops in mind. */
  void onFetch() {
    stoppedKeys.clear();
  }

  boolean hasStoppedKeys() {
    return !stoppedKeys.isEmpty();
  }

  boolean isStopped(String key, long offset, boolean leased) {
    Long stop = stoppedKeys.get(key);
    if (stop != null && leased && offset <= stop && openStops == 0) {
      stoppedKeys.remove(key); // a long poll that waited for the redelivery
      return false;
    }
    return stop != null;
  }
}
