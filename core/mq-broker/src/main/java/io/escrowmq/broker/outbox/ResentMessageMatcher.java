package io.escrowmq.broker.outbox;

import io.escrowmq.broker.recovery.RecoveryLog;
import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.storage.Tables;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;

/**
 * Follows the batches of a sender whose database went back, and removes their messages from the
 * list of messages without a transaction. Reads all shards, because a resize can move a message's
 * key. Not thread-safe; blocks.
 */
final class ResentMessageMatcher {

  private static final long MAX_CLOCK_SKEW_MS = 60_000;
  private static final int MAX_PENDING_IDS = 1_000;

  private final Tables own;
  private final PeerShards peers;
  private final RecoveryLog recovery;

  /**
   * The last matched sequence of each source. Matching is idempotent, so a restart begins again.
   */
  private final Map<ShardSource, Long> cursors = new HashMap<>();

  private List<SenderRewindRow> followed = List.of();

  private record ShardSource(int shard, String positionKey) {}

  ResentMessageMatcher(Tables own, PeerShards peers, RecoveryLog recovery) {
    this.own = own;
    this.peers = peers;
    this.recovery = recovery;
  }

  /** Matches the batches since the last call. The rewinds are this shard's, oldest first. */
  void update(List<SenderRewindRow> listed) {
    List<SenderRewindRow> open =
        listed.stream().filter(it -> recovery.awaitsMessages(it.origin())).toList();
    if (!open.equals(followed)) {
      cursors.clear();
      followed = open;
    }
    for (int shard = 0; !open.isEmpty() && shard < peers.count(); shard++) {
      update(shard, shard == peers.self() ? own : peers.tables(shard));
    }
  }

  private void update(int shard, Tables tables) {
    Map<String, Long> lostAfter = new HashMap<>();
    SenderRewindRow.readAll(tables).forEach(it -> lostAfter.put(it.positionKey(), it.sequence()));
    for (SenderRow sender : SenderRow.readAll(tables)) {
      String key = sender.positionKey();
      followed.stream()
          .filter(it -> it.origin().equals(sender.origin()) && it.user().equals(sender.user()))
          .mapToLong(SenderRewindRow::fromMs)
          .min()
          .ifPresent(fromMs -> {
            ShardSource source = new ShardSource(shard, key);
            long after =
                cursors.computeIfAbsent(
                    source, _ -> BatchRow.sequenceBefore(tables, key, fromMs - MAX_CLOCK_SKEW_MS));
            cursors.put(
                source, match(tables, sender, after, lostAfter.getOrDefault(key, Long.MAX_VALUE)));
          });
    }
  }

  /** Returns the sequence of the last matched batch. */
  private long match(Tables tables, SenderRow sender, long after, long maxSequence) {
    if (after >= maxSequence) {
      return after;
    }
    Iterator<BatchRow> batches =
        BatchRow.after(tables, sender.positionKey(), after)
            .map(BatchRow::decode)
            .takeWhile(it -> it.sequence() <= maxSequence)
            .iterator();
    Map<String, String> hashes = new HashMap<>();
    long last = after;
    while (batches.hasNext()) {
      BatchRow batch = batches.next();
      if (hashes.size() >= MAX_PENDING_IDS) {
        recovery.write(recovery.sentAgain(sender.origin(), hashes));
        hashes.clear();
      }
      batch.messages().forEach(it -> hashes.put(it.id(), it.contentHash()));
      last = batch.sequence();
    }
    if (!hashes.isEmpty()) {
      recovery.write(recovery.sentAgain(sender.origin(), hashes));
    }
    return last;
  }
}
