package io.escrowmq.broker.forwarding;

import io.escrowmq.broker.incarnations.LostPeriod;
import io.escrowmq.broker.outbox.HomeIntakeSource;
import io.escrowmq.broker.outbox.SenderLosses.LostRange;
import io.escrowmq.broker.recovery.MessageSummary;
import io.escrowmq.broker.recovery.RecoveryId;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.recovery.RecoveryReport;
import io.escrowmq.broker.recovery.UnrepairedPeriod;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * Reports the forwarded batches that only one of their two shards still has. A restore of the home
 * database also undoes the transactions that have enqueued messages there. A shard of another
 * database lists those messages as it would for a restored outbox, so that groups hold them, and
 * removes each one whose row shard 0 moves again. Thread-safe; blocks.
 */
public final class ForwardLossReporter implements HomeIntakeSource {

  private static final String SENDER = RecoveryReport.HOME_INTAKE;

  private static final String PARTLY_LISTED =
      "The list lacks the enqueued messages of this period that were stored in the home database. Their consumers may have processed them: compare the period with the sender's records.";

  private static final String NOT_LISTED =
      "The home database may have lost the transactions of this period's enqueued messages, which are too old to be listed. Reconcile the topics' messages with the sender's records.";

  /** A minute of sequence numbers, which covers the difference between two servers' clocks. */
  private static final long MINUTE = 60_000 * ForwardSender.SEQUENCES_PER_MS;

  private final Storage storage;
  private final PeerShards peers;
  private final TimeSource time;
  private final RecoveryLog recovery;
  private final ForwardRows rows;

  /** Null until the rows are read, and after a write. */
  private @Nullable List<LostBatches> losses;

  /** The last record of shard 0 that was compared with the list; 0 to use the stored cursor. */
  private long matched;

  private volatile List<LostRange> lostRanges = List.of();
  private volatile OptionalLong suspectedAfter = OptionalLong.empty();
  private volatile long comparedAtMs = Long.MIN_VALUE;

  /** Loads the earlier losses. Blocks. */
  public ForwardLossReporter(
      Storage storage, PeerShards peers, TimeSource time, RecoveryLog recovery) {
    this.storage = storage;
    this.peers = peers;
    this.time = time;
    this.recovery = recovery;
    this.rows = new ForwardRows(storage.tables());
    if (peers.self() != 0) {
      var _ = losses();
    }
  }

  @Override
  public long lastSequence() {
    return peers.sharesDatabaseWith(0) ? 0 : rows.receivedFrom(0).sequence();
  }

  @Override
  public List<LostRange> lostRanges() {
    return lostRanges;
  }

  @Override
  public RecoveryId reportOf(LostRange range) {
    return RecoveryId.of(RecoveryKind.SENDER_REWOUND, SENDER, Long.toString(range.last()));
  }

  @Override
  public OptionalLong suspectedAfter() {
    return suspectedAfter;
  }

  @Override
  public boolean isComparedAfter(long steadyMs) {
    return comparedAtMs > steadyMs;
  }

  /** Notices a restore of home even if shard 0 forwards nothing more. */
  void checkHome() {
    long startedAtMs = time.steadyMs();
    // In this order of the reads, only a rewind makes the source's number the lower one.
    long received = lastSequence();
    if (received == 0) {
      return;
    }
    ForwardRows home = new ForwardRows(peers.tables(0));
    long known = home.sentTo(peers.self()).sequence();
    if (known > received) {
      known =
          home.batches(peers.self(), received).stream()
              .findFirst()
              .map(ForwardRows.BatchHeader::previous)
              .orElse(known);
    }
    if (known <= received) {
      compare(0, known, received);
      comparedAtMs = startedAtMs;
    }
  }

  /**
   * Compares the two ends. Call before a batch is stored, so that a row that was moved again is no
   * longer listed when its message becomes visible. Idempotent.
   *
   * @param known the last batch that the source knows, of those that this shard has received
   * @param received the last batch that this shard has received
   */
  void compare(int source, long known, long received) {
    if (source == 0 && !peers.sharesDatabaseWith(0)) {
      compareWithHome(known, received);
    } else if (known < received) {
      reportSourceRewind(source, known, received);
    }
  }

  private synchronized void compareWithHome(long known, long received) {
    if (known < received
        && losses().stream().noneMatch(it -> it.after() == known && it.last() == received)) {
      suspectedAfter = OptionalLong.of(known);
      reportSourceRewind(0, known, received);
      // A part of the batches may have returned, and the loop below then changes their row.
      if (losses().stream().noneMatch(it -> it.contains(known) && it.last() == received)) {
        OptionalLong first = list(known, received);
        store(new LostBatches(known, received, first.orElse(received)), first.orElse(received));
      }
    }
    // The restore was undone, or repeated with a later backup.
    for (LostBatches it : losses().reversed()) {
      if (it.contains(known)) {
        store(new LostBatches(known, it.last(), it.first()), it.first());
      }
    }
    removeMovedMessages();
    suspectedAfter = OptionalLong.empty();
  }

  private List<LostBatches> losses() {
    if (losses == null) {
      losses = LostBatches.readAll(storage.tables());
      lostRanges = losses.stream().map(it -> new LostRange(it.after(), it.last())).toList();
    }
    return losses;
  }

  /** Stores a loss, and compares the list with shard 0's records from a sequence number on. */
  private void store(LostBatches loss, long matchFrom) {
    losses = null;
    matched = 0;
    StoreWrites.atomic(
        storage,
        WriteBatch.builder()
            .add(loss.put())
            .addAll(rows.matched().advanceTo(Math.max(1, matchFrom - MINUTE), 0))
            .build());
    var _ = losses();
  }

  /** Lists the messages that no earlier restore has lost. Returns the first one's batch. */
  private OptionalLong list(long after, long last) {
    long fromMs = after / ForwardSender.SEQUENCES_PER_MS;
    long expired = rows.expired().sequence();
    if (expired > after) {
      long toMs = expired / ForwardSender.SEQUENCES_PER_MS;
      recovery.write(
          recovery.unrepaired(
              senderReport(fromMs, last), new UnrepairedPeriod(SENDER, fromMs, toMs, NOT_LISTED)));
    }
    OptionalLong first = OptionalLong.empty();
    List<LostBatches> earlier = losses();
    for (var pages = EnqueueRecord.pagesAfter(storage.tables(), after).iterator();
        pages.hasNext(); ) {
      List<EnqueueRecord> lost =
          pages.next().stream()
              .filter(it -> it.sequence() <= last)
              .filter(it -> earlier.stream().noneMatch(loss -> loss.contains(it.sequence())))
              .toList();
      if (!lost.isEmpty()) {
        first = OptionalLong.of(first.orElse(lost.getFirst().sequence()));
        recovery.write(
            recovery.unresolved(
                senderReport(fromMs, last),
                lost.stream()
                    .flatMap(batch ->
                        batch.messages().stream()
                            .map(it -> it.withoutTransaction(storage, batch.storedAtMs())))
                    .toList()));
      }
    }
    if (first.isPresent()) {
      var period = new UnrepairedPeriod(SENDER, fromMs, time.nowMs(), PARTLY_LISTED);
      recovery.write(recovery.unrepaired(senderReport(fromMs, last), period));
    }
    return first;
  }

  private RecoveryId senderReport(long fromMs, long last) {
    return recovery.open(
        RecoveryKind.SENDER_REWOUND, SENDER, Long.toString(last), fromMs, time.nowMs());
  }

  /** A row that the backup contains has its transaction. It may go to any shard. */
  private void removeMovedMessages() {
    if (!recovery.awaitsMessages(SENDER)) {
      return;
    }
    ForwardRows.Cursor stored = rows.matched();
    matched = Math.max(matched, stored.sequence());
    Iterator<List<EnqueueRecord>> pages =
        EnqueueRecord.pagesAfter(peers.tablesWithoutTimeout(0), matched).iterator();
    while (recovery.awaitsMessages(SENDER) && pages.hasNext()) {
      List<EnqueueRecord> page = pages.next();
      Map<String, String> hashes = new HashMap<>();
      for (EnqueueRecord moved : page) {
        for (MessageSummary message : moved.messages()) {
          hashes.put(message.id(), message.contentHash());
        }
      }
      List<Mutation> changes = recovery.sentAgain(SENDER, hashes);
      if (!changes.isEmpty()) {
        recovery.write(changes);
      }
      matched = page.getLast().sequence();
    }
    if (matched - stored.sequence() > MINUTE) {
      StoreWrites.inChunks(storage, stored.advanceTo(matched, 0));
    }
  }

  private void reportSourceRewind(int source, long known, long received) {
    recovery.write(
        unrepaired(
            source,
            source,
            Long.toString(received),
            new LostPeriod(known / ForwardSender.SEQUENCES_PER_MS, time.nowMs()),
            "Shard %s went back further than shard %s, and may have forwarded the enqueued messages of this period twice, or may have lost their transactions. Check the consumers that have no inbox, and compare the period with the sender's records."
                .formatted(source, peers.self())));
  }

  /** Returns the rows that report the messages which this shard has received and then lost. */
  List<Mutation> ownLoss(int source, LostPeriod period, long messages) {
    return unrepaired(
        source,
        peers.self(),
        Long.toString(period.toMs()),
        period,
        "Shard %s has lost %s enqueued messages, saga starts or step replies that shard %s had forwarded. Enqueue the messages of this period again, and check its sagas."
            .formatted(peers.self(), messages, source));
  }

  private List<Mutation> unrepaired(
      int source, int rewound, String occurrence, LostPeriod period, String reason) {
    RecoveryId event = recovery.openRewindOf(rewound, occurrence, period.fromMs(), period.toMs());
    String subject = "forwards from shard " + source + " to shard " + peers.self();
    return recovery.unrepaired(
        event, new UnrepairedPeriod(subject, period.fromMs(), period.toMs(), reason));
  }
}
