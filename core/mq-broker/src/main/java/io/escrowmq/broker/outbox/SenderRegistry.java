package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.sending.AdmittedMessage.MessageWrite;
import io.escrowmq.spi.protocol.OutboxBatch;
import io.escrowmq.spi.protocol.outbox.OutboxLease;
import io.escrowmq.spi.protocol.outbox.OutboxReport;
import io.escrowmq.spi.protocol.outbox.OutboxStatus.Keeping;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/**
 * The sources whose relays keep sent batches. The broker keeps a {@link BatchRow} for each of their
 * batches for the same time. Thread-safe.
 */
public final class SenderRegistry implements BrokerFeature {

  private static final long EXPIRY_INTERVAL_MS = 60_000;

  private static final long REFRESH_INTERVAL_MS = 3_600_000;

  /** Each end keeps its batches this much longer while the other end may be in a restore. */
  public static final long MAX_OUTAGE_MS = Duration.ofDays(2).toMillis();

  private final Storage storage;
  private final RelayRegistry relays;
  private final TimeSource time;
  private final Map<String, SenderRow> senders = new ConcurrentHashMap<>();

  /** For each source, the last deleted sequence. A database would pass the deleted rows again. */
  private final Map<String, Long> deletedUpTo = new ConcurrentHashMap<>();

  /** Loads the stored senders. Blocks. */
  public SenderRegistry(Storage storage, RelayRegistry relays, TimeSource time) {
    this.storage = storage;
    this.relays = relays;
    this.time = time;
    SenderRow.readAll(storage.tables()).forEach(row -> senders.put(row.positionKey(), row));
  }

  /**
   * Returns the longest time for which a relay can send a batch again; 0 if no relay keeps batches.
   */
  public long longestKeepSentMs() {
    return senders.values().stream()
        .mapToLong(it -> it.keepSentMs() + MAX_OUTAGE_MS)
        .max()
        .orElse(0);
  }

  /** Returns the first source of a position's table; empty if the relay keeps no batches. */
  String originOf(String positionKey) {
    SenderRow sender = senders.get(positionKey);
    return sender == null ? "" : sender.origin();
  }

  /** Returns whether the lease that sends a report keeps its batches. */
  Keeping keepingOf(OutboxLease lease, OutboxReport report) {
    SenderRow sender = senders.get(PositionRow.keyOf(lease.source(), lease));
    if (sender == null) {
      return Keeping.NONE;
    }
    // A relay can report a failure before the reconciliation that registers its epoch.
    return sender.epoch() >= lease.epoch()
        ? new Keeping(sender.keepSentMs(), false)
        : new Keeping(0, !report.keepSentOff() && report.error().isEmpty());
  }

  /** Records that a lease keeps its batches. Blocks for a new epoch, and once an hour. */
  void register(OutboxLease lease, String origin, long keepSentMs) {
    String key = PositionRow.keyOf(lease.source(), lease);
    SenderRow known = senders.get(key);
    if (known == null
        || known.epoch() < lease.epoch()
        || time.nowMs() - known.seenAtMs() >= REFRESH_INTERVAL_MS) {
      SenderRow row =
          new SenderRow(
              key,
              origin,
              lease.user(),
              keepSentMs,
              lease.epoch(),
              time.nowMs(),
              known == null ? time.nowMs() : known.firstSeenAtMs());
      StoreWrites.atomic(storage, WriteBatch.of(row.put()), () -> senders.put(key, row));
    }
  }

  /**
   * Returns the sources under which a table has continued after restores. A source of the same
   * origin that began before the given one's last report belongs to another tenant of one template.
   */
  Stream<String> successorsOf(OutboxLease lease, long lastReportAtMs) {
    SenderRow own = senders.get(PositionRow.keyOf(lease.source(), lease));
    String origin = own == null ? lease.source() : own.origin();
    return senders.values().stream()
        .filter(it ->
            it.origin().equals(origin)
                && it.user().equals(lease.user())
                && it.firstSeenAtMs() >= lastReportAtMs)
        .map(it -> PositionRow.sourceOf(it.positionKey()));
  }

  /** Returns the mutation that records a batch, if its source is registered. */
  Optional<Mutation> record(OutboxBatch batch, long previousSequence, List<MessageWrite> writes) {
    String key = PositionRow.keyOf(batch.lease().source(), batch.lease());
    return Optional.ofNullable(senders.get(key))
        .flatMap(sender ->
            new BatchRow(
                    batch.sequence(),
                    previousSequence,
                    BatchRow.fingerprintOf(batch.identity()),
                    time.nowMs(),
                    sender.epoch() == batch.lease().epoch(),
                    writes.stream().map(it -> MessageSummary.of(it.message())).toList())
                .put(key));
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(EXPIRY_INTERVAL_MS, "deleting old outbox batches", this::deleteExpired);
  }

  /**
   * Deletes the expired batches, and the sources whose relays have stopped keeping batches. Blocks.
   */
  private void deleteExpired() {
    for (SenderRow sender : List.copyOf(senders.values())) {
      String key = sender.positionKey();
      boolean running = relays.hasReportedAfter(key, time.steadyMs() - EXPIRY_INTERVAL_MS);
      long expiredBeforeMs = time.nowMs() - sender.keepSentMs() - (running ? 0 : MAX_OUTAGE_MS);
      boolean unused = sender.seenAtMs() < expiredBeforeMs - 2 * REFRESH_INTERVAL_MS;
      deleteBefore(key, unused ? Long.MAX_VALUE : expiredBeforeMs);
      if (unused && sender.equals(senders.get(key))) {
        StoreWrites.atomic(
            storage,
            WriteBatch.of(new Mutation.Delete(SenderRow.TABLE, Bytes.utf8(key))),
            () -> senders.remove(key));
        deletedUpTo.remove(key);
      }
    }
  }

  private void deleteBefore(String key, long timeMs) {
    long[] last = {deletedUpTo.getOrDefault(key, 0L)};
    StoreWrites.deleteRows(
        storage,
        BatchRow.TABLE,
        BatchRow.after(storage.tables(), key, last[0])
            .takeWhile(row -> {
              BatchRow batch = BatchRow.decode(row);
              boolean expired = batch.storedAtMs() < timeMs;
              last[0] = expired ? batch.sequence() : last[0];
              return expired;
            }));
    deletedUpTo.put(key, last[0]);
  }
}
