package io.escrowmq.storage.commitlog;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.spi.storage.DecidedHold;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex.Field;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.storage.commitlog.log.IndexKeys;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.HoldRow;
import io.escrowmq.storage.commitlog.views.HoldsView;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Reads held messages. Thread-safe. */
record CommitLogEscrow(HoldsView holdsView, RecordReader records, WriteAdmissionControl admission)
    implements Escrow {

  private static final int MAX_ATTEMPTS = 3;

  @Override
  public Optional<HeldMessage> get(HoldId id) {
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      Optional<HoldRow> row = holdsView.find(id);
      if (row.isEmpty()) {
        return Optional.empty();
      }
      Optional<ByteBuffer> bytes =
          records.message(
              row.get().body().position(), row.get().body().offset(), row.get().body().size());
      if (bytes.isPresent()) {
        return Optional.of(new HeldMessage(row.get().entry(), Message.wrap(bytes.get())));
      }
    }
    admission.checkOpen();
    throw new StorageException.Corrupt("the log has no data for held message " + id);
  }

  @Override
  public HoldStatus status(HoldId id) {
    // Look twice: if a new hold replaces an expired decision between the two lookups below, the
    // first attempt finds neither the hold nor the decision.
    for (int i = 0; i < 2; i++) {
      if (holdsView.find(id).isPresent()) {
        return HoldStatus.HELD;
      }
      Optional<HoldDecision> decision = holdsView.decision(id);
      if (decision.isPresent()) {
        return holdsView.isExpired(decision.get()) ? HoldStatus.UNKNOWN : decision.get().status();
      }
    }
    return HoldStatus.UNKNOWN;
  }

  @Override
  public List<HoldEntry> due(HoldKind kind, Optional<HoldEntry> after, long beforeMs, int limit) {
    return holdsView.due(kind, after, beforeMs, limit);
  }

  @Override
  public List<HoldEntry> scan(HoldKind kind, Optional<HoldId> after, int limit) {
    return holdsView.scan(kind, after, limit);
  }

  /**
   * The views store a hash of each key, so only messages with a matching hash are read from the
   * log.
   */
  @Override
  public Matches withKey(HoldKind kind, String key, Optional<HoldId> after, int scanLimit) {
    Map<String, Long> hashes = new HashMap<>();
    Function<String, Long> hashInTopic = topic -> IndexKeys.hash(topic, Field.KEY, key);
    Matches candidates =
        holdsView.matching(
            kind,
            after,
            scanLimit,
            row ->
                row.keys().has(hashes.computeIfAbsent(row.entry().queue().topic(), hashInTopic)));
    return new Matches(
        candidates.holds().stream()
            .filter(entry ->
                get(entry.id()).filter(held -> held.message().keys().contains(key)).isPresent())
            .toList(),
        candidates.next());
  }

  @Override
  public List<DecidedHold> decided(Optional<HoldId> after, int limit) {
    return holdsView.decided(after, limit);
  }

  @Override
  public Map<HoldGroup, Long> counts() {
    admission.checkOpen();
    return holdsView.counts();
  }
}
