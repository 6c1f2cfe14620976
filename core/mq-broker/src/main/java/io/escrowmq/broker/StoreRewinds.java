package io.escrowmq.broker;

import io.escrowmq.broker.audit.StoredAuditLog;
import io.escrowmq.broker.offsets.RewindGuard;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.broker.streams.StreamTaskFence;
import io.escrowmq.spi.protocol.BrokerStatistics;
import io.escrowmq.spi.protocol.audit.Author;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Handles the rewinds that the engine has recorded in the store. A rewind means that the store went
 * back to an earlier state and lost writes. This class fences the stream tasks, writes the loss to
 * the audit log, arms the {@link RewindGuard}, and deletes the engine's rewind records after a day.
 */
public final class StoreRewinds {

  /** How long a rewind is reported, and how long consumers' offsets are corrected after it. */
  static final Duration RETENTION = Duration.ofDays(1);

  static final String AUDIT_ACTION = "storage.rewind";

  /**
   * The table that marks the rewinds that a broker has already handled, with one empty row for
   * each.
   */
  private static final String HANDLED = "store-rewinds-handled";

  /** Keeps an audit record below its size limit, even with the longest topic names. */
  private static final int MAX_QUEUES_PER_RECORD = 250;

  private static final Author SERVER = Author.of("", "server");

  private final Storage storage;
  private final StoredAuditLog audit;
  private final RewindGuard guard;

  StoreRewinds(Storage storage, StoredAuditLog audit, RewindGuard guard) {
    this.storage = storage;
    this.audit = audit;
    this.guard = guard;
  }

  RewindGuard guard() {
    return guard;
  }

  /**
   * Loads the rewinds, and for each new rewind fences all stream tasks and writes audit records.
   * Must be called before stream applications are loaded. Blocks.
   */
  void load(String broker) {
    List<StoreRewind> rewinds =
        RewindRows.decode(TableScan.all(storage.tables(), RewindRows.TABLE));
    for (StoreRewind rewind : rewinds) {
      if (storage.tables().get(HANDLED, keyOf(rewind)).isEmpty()) {
        StreamTaskFence.fenceAll(storage);
        List<Mutation> changes = auditRecords(broker, rewind);
        changes.add(new Mutation.Put(HANDLED, keyOf(rewind), Bytes.EMPTY));
        StoreWrites.inChunks(storage, changes);
      }
    }
    guard.setRewinds(rewinds);
  }

  private List<Mutation> auditRecords(String broker, StoreRewind rewind) {
    var lost = List.copyOf(rewind.lostOffsets().entrySet());
    List<Mutation> records = new ArrayList<>();
    for (int from = 0; from == 0 || from < lost.size(); from += MAX_QUEUES_PER_RECORD) {
      Map<String, String> offsets = new LinkedHashMap<>();
      lost.subList(from, Math.min(lost.size(), from + MAX_QUEUES_PER_RECORD))
          .forEach(queue -> offsets.put(queue.getKey().toString(), queue.getValue()));
      Map<String, Object> details = new LinkedHashMap<>();
      details.put("keptUntil", Instant.ofEpochMilli(rewind.keptUntilMs()).toString());
      details.put("lostUntil", Instant.ofEpochMilli(rewind.lostUntilMs()).toString());
      details.put("exact", rewind.exact());
      details.put("lostMessages", rewind.lostMessages());
      details.put("lostOffsets", offsets);
      records.add(audit.record(SERVER, AUDIT_ACTION, broker, Map.of(), details));
    }
    return records;
  }

  /** Deletes the rewinds that were noticed before the given store time. Blocks. */
  void deleteBefore(long beforeMs) {
    List<StoreRewind> kept = new ArrayList<>();
    for (StoreRewind rewind : guard.rewinds()) {
      if (rewind.atMs() >= beforeMs) {
        kept.add(rewind);
        continue;
      }
      List<Mutation> deletions = new ArrayList<>();
      RewindRows.encode(rewind)
          .forEach(row -> deletions.add(new Mutation.Delete(row.table(), row.key())));
      deletions.add(new Mutation.Delete(HANDLED, keyOf(rewind)));
      StoreWrites.inChunks(storage, deletions);
    }
    guard.setRewinds(kept);
  }

  void addTo(Map<String, Long> statistics) {
    List<StoreRewind> rewinds = guard.rewinds();
    statistics.put(BrokerStatistics.STORE_REWINDS, (long) rewinds.size());
    statistics.put(
        BrokerStatistics.STORE_REWIND_LOST_MESSAGES,
        rewinds.stream().mapToLong(StoreRewind::lostMessages).sum());
  }

  private static Bytes keyOf(StoreRewind rewind) {
    return Bytes.utf8(Long.toString(rewind.atMs()));
  }
}
