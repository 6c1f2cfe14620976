package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.BrokerFeature;
import io.escrowmq.broker.runtime.BrokerRuntime;
import io.escrowmq.broker.runtime.PeriodicTaskRunner;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Lists the messages whose transactions a sender's database has lost: those of all batches after
 * the last batch that the database knows. {@link ResentMessageMatcher} then removes the messages
 * that the table sends again. Thread-safe; blocks. One thread calls {@link #update}.
 */
public final class SenderRewindReporter implements BrokerFeature {

  private static final long UPDATE_INTERVAL_MS = 2_000;

  /** The original of a copy takes its source back, and reports, within this time. */
  private static final long ORIGINAL_TIMEOUT_MS = 12_000;

  /** A report within this time may have been sent before the change of the source. */
  private static final long LATE_REPORT_MS = 4_000;

  private static final long RETENTION_MS = Duration.ofDays(30).toMillis();
  private static final String NOT_LISTED =
      "The sender's database may have lost the transactions of this period's messages, which the broker cannot list. Reconcile the topics' messages with the sender's records, and set or raise escrowmq.client.recovery.keep-sent.";
  private static final Logger LOG = LoggerFactory.getLogger(SenderRewindReporter.class);

  private final Storage storage;
  private final TimeSource time;
  private final RelayRegistry relays;
  private final RecoveryLog recovery;
  private final ResentMessageMatcher matcher;

  /** For each row, the {@link TimeSource#steadyMs} at which this broker first saw the row. */
  private final Map<SenderRewindRow, Long> rewinds = new ConcurrentHashMap<>();

  /** Loads the stored rewinds. */
  public SenderRewindReporter(
      Storage storage, BrokerRuntime runtime, RelayRegistry relays, RecoveryLog recovery) {
    this.storage = storage;
    this.time = runtime.time();
    this.relays = relays;
    this.recovery = recovery;
    this.matcher = new ResentMessageMatcher(storage.tables(), runtime.peers(), recovery);
    SenderRewindRow.readAll(storage.tables())
        .forEach(row -> rewinds.put(row, runtime.time().steadyMs()));
  }

  /** Stores a relay's notice. */
  void add(SenderRewindRow rewind) {
    StoreWrites.atomic(
        storage,
        WriteBatch.builder().durability(Durability.DURABLE).add(rewind.put()).build(),
        () -> rewinds.put(rewind, time.steadyMs()));
  }

  boolean isSuccessor(String positionKey) {
    return rewinds.keySet().stream().anyMatch(it -> it.successorKey().equals(positionKey));
  }

  /** Returns the positions under which a table has continued after any number of restores. */
  Set<String> successorsOf(String positionKey) {
    return successorsOf(positionKey, oldestFirst());
  }

  /** Like {@link #successorsOf(String)}, without the sources that may be copies. */
  Set<String> listedSuccessorsOf(String positionKey) {
    return successorsOf(positionKey, listed());
  }

  /** A notice is removed after its listings appear, so the notices are read first. */
  List<SenderRewindRow> noticesAndListings() {
    List<SenderRewindRow> all = new ArrayList<>(oldestFirst());
    all.removeIf(SenderRewindRow::listed);
    all.addAll(listed());
    return all;
  }

  boolean hasRewinds() {
    return !rewinds.isEmpty();
  }

  /**
   * Returns the last batch of each source that the databases of the undecided notices know.
   *
   * @param confirmedAfter whether a source has proved complete since a time, which shows a copy
   */
  Map<String, Long> suspectedAfter(BiPredicate<String, Long> confirmedAfter) {
    Map<String, Long> known = new HashMap<>();
    rewinds.forEach((notice, seenMs) -> {
      if (!notice.listed()) {
        lastKnownSequences(notice)
            .forEach((key, sequence) -> {
              if (!confirmedAfter.test(key, seenMs)) {
                known.merge(key, sequence, Math::min);
              }
            });
      }
    });
    return known;
  }

  private static Set<String> successorsOf(String positionKey, List<SenderRewindRow> all) {
    // A further restore can return to a predecessor.
    Set<String> keys = new HashSet<>(Set.of(positionKey));
    all.stream()
        .filter(it -> it.successorKey().equals(positionKey))
        .forEach(it -> keys.add(it.positionKey()));
    return successorsOf(keys, all);
  }

  private static Set<String> successorsOf(Set<String> keys, List<SenderRewindRow> oldestFirst) {
    Set<String> found = new HashSet<>();
    for (SenderRewindRow rewind : oldestFirst) {
      if (keys.contains(rewind.positionKey()) || found.contains(rewind.positionKey())) {
        found.add(rewind.successorKey());
      }
    }
    return found;
  }

  @Override
  public void schedule(PeriodicTaskRunner tasks) {
    tasks.every(UPDATE_INTERVAL_MS, "reporting restored senders", this::update);
  }

  /** Reports the rewinds that have not turned out to be copies, and updates their lists. */
  private void update() {
    List<SenderRewindRow> known = oldestFirst();
    // A database that is restored again uses the former source for a moment, so the wait begins
    // again.
    Map<String, Long> lastNoticeMs = new HashMap<>();
    rewinds.forEach((it, seenMs) -> lastNoticeMs.merge(it.origin(), seenMs, Math::max));
    for (SenderRewindRow rewind : known) {
      long seenMs = lastNoticeMs.getOrDefault(rewind.origin(), time.steadyMs());
      if (rewind.listed() && isExpired(rewind)) {
        replace(rewind, List.of());
      } else if (!rewind.listed() && time.steadyMs() - seenMs >= ORIGINAL_TIMEOUT_MS) {
        decide(rewind, seenMs);
      }
    }
    noticeReversals();
    matcher.update(listed());
  }

  /** The messages of a loss are held for as long as its report exists. */
  private boolean isExpired(SenderRewindRow listing) {
    return time.nowMs() - listing.noticedAtMs() > RETENTION_MS
        && recovery.report(listing.reportId()).isEmpty();
  }

  /** A former source reports again if the restore was undone. The notice needs no stored row. */
  private void noticeReversals() {
    for (SenderRewindRow last : lastListings().values()) {
      if (!last.isReversal()
          && relays.hasReportedAfter(last.positionKey(), time.steadyMs() - LATE_REPORT_MS)
          && rewinds.keySet().stream()
              .allMatch(it -> it.listed() || !it.origin().equals(last.origin()))) {
        rewinds.put(last.reversal(time.nowMs()), time.steadyMs());
      }
    }
  }

  private List<SenderRewindRow> listed() {
    return oldestFirst().stream().filter(SenderRewindRow::listed).toList();
  }

  Map<String, SenderRewindRow> lastListings() {
    Map<String, SenderRewindRow> last = new TreeMap<>();
    listed().forEach(it -> last.put(it.positionKey(), it));
    return last;
  }

  private List<SenderRewindRow> oldestFirst() {
    return rewinds.keySet().stream()
        .sorted(Comparator.comparingLong(SenderRewindRow::noticedAtMs))
        .toList();
  }

  private void decide(SenderRewindRow rewind, long seenMs) {
    Map<String, Long> lostAfter = lastKnownSequences(rewind);
    Map<String, Long> listedAfter = new HashMap<>();
    lastListings().forEach((key, it) -> listedAfter.put(key, it.sequence()));
    List<String> affected =
        lostAfter.keySet().stream()
            .filter(key ->
                key.equals(rewind.positionKey())
                    || !Objects.equals(lostAfter.get(key), listedAfter.get(key)))
            .toList();
    List<String> running =
        affected.stream()
            .filter(key -> relays.hasReportedAfter(key, seenMs + LATE_REPORT_MS))
            .toList();
    if (rewind.isReversal() && !running.equals(List.of(rewind.positionKey()))) {
      rewinds.remove(rewind);
    } else if (!rewind.isReversal() && !running.isEmpty() && !hasSentAsRestore(rewind)) {
      LOG.warn(
          "outbox {} is a copy of outbox {}, which is still in use",
          PositionRow.sourceOf(rewind.successorKey()),
          rewind.origin());
      replace(rewind, List.of(rewind.asCopy()));
    } else {
      List<SenderRewindRow> listings = new ArrayList<>();
      lostAfter.forEach((key, sequence) ->
          listings.add(
              rewind.listing(
                  key,
                  sequence,
                  PositionRow.read(storage.tables(), key).position().lastBatchSequence())));
      listings.forEach(it -> list(it, listedAfter.getOrDefault(it.positionKey(), Long.MAX_VALUE)));
      affected.stream()
          .filter(key -> !running.contains(key))
          .forEach(key -> relays.dismiss(PositionRow.sourceOf(key)));
      replace(rewind, listings);
    }
  }

  /**
   * A relay that keeps batches sends only after the former source has fallen silent. If that source
   * runs again, the restore may have been undone, so the new source's messages must be followed.
   */
  private boolean hasSentAsRestore(SenderRewindRow rewind) {
    return BatchRow.after(storage.tables(), rewind.successorKey(), 0)
        .map(BatchRow::decode)
        .findFirst()
        .filter(BatchRow::kept)
        .isPresent();
  }

  /**
   * Returns the last batch that the database knows of each of its table's sources. It knows what
   * its source began with, and nothing of the sources of other restores.
   */
  private Map<String, Long> lastKnownSequences(SenderRewindRow rewind) {
    Map<String, Long> known = new TreeMap<>(Map.of(rewind.positionKey(), rewind.sequence()));
    List<SenderRewindRow> listed = listed();
    listed.stream()
        .filter(it -> it.successorKey().equals(rewind.positionKey()))
        .forEach(it -> known.putIfAbsent(it.positionKey(), it.sequence()));
    successorsOf(known.keySet(), listed).forEach(key -> known.putIfAbsent(key, 0L));
    return known;
  }

  private void replace(SenderRewindRow rewind, List<SenderRewindRow> listings) {
    WriteBatch.Builder batch =
        WriteBatch.builder().add(new Mutation.Delete(SenderRewindRow.TABLE, rewind.key()));
    listings.forEach(it -> batch.add(it.put()));
    StoreWrites.atomic(
        storage,
        batch.build(),
        () -> {
          listings.forEach(it -> rewinds.put(it, time.steadyMs()));
          rewinds.remove(rewind);
          listings.forEach(it ->
              rewinds.keySet().removeIf(old -> old.key().equals(it.key()) && !old.equals(it)));
        });
  }

  /** Opens the report of a listing. Idempotent. */
  RecoveryId report(SenderRewindRow rewind) {
    return recovery.open(
        RecoveryKind.SENDER_REWOUND,
        rewind.origin(),
        relays.descriptionOf(PositionRow.sourceOf(rewind.positionKey())),
        rewind.successorKey(),
        rewind.fromMs(),
        rewind.noticedAtMs());
  }

  private void list(SenderRewindRow rewind, long maxSequence) {
    long last = Math.min(maxSequence, rewind.lastLost());
    if (last <= rewind.sequence()) {
      return;
    }
    RecoveryId event = report(rewind);
    long previous = rewind.sequence();
    long previousMs = rewind.fromMs();
    // The database has no record of a batch that was not kept. Such a batch is certainly lost only
    // after a lost one.
    Iterator<BatchRow> batches =
        BatchRow.after(storage.tables(), rewind.positionKey(), previous)
            .map(BatchRow::decode)
            .takeWhile(it -> it.sequence() <= last)
            .dropWhile(it -> !it.kept())
            .iterator();
    while (batches.hasNext()) {
      BatchRow batch = batches.next();
      if (batch.previousSequence() != previous) {
        reportPeriod(event, rewind, previousMs, batch.storedAtMs(), NOT_LISTED);
      }
      recovery.write(
          recovery.unresolved(
              event,
              batch.messages().stream()
                  .map(it -> it.withoutTransaction(storage, batch.storedAtMs()))
                  .toList()));
      previous = batch.sequence();
      previousMs = batch.storedAtMs();
    }
    if (previous < last) {
      reportPeriod(event, rewind, previousMs, rewind.noticedAtMs(), NOT_LISTED);
    }
    reportBrokerRewinds(event, rewind, previousMs);
  }

  /**
   * If the store went back after the source's last batch, later batches may be lost at both ends.
   */
  private void reportBrokerRewinds(RecoveryId event, SenderRewindRow rewind, long lastBatchMs) {
    if (recovery.ownRewinds().stream().anyMatch(it -> it.toMs() > lastBatchMs)) {
      reportPeriod(event, rewind, lastBatchMs, rewind.noticedAtMs(), OutboxReconciler.BOTH_REWOUND);
    }
  }

  private void reportPeriod(
      RecoveryId event, SenderRewindRow rewind, long fromMs, long toMs, String reason) {
    recovery.write(
        recovery.unrepaired(event, new UnrepairedPeriod(rewind.origin(), fromMs, toMs, reason)));
  }
}
