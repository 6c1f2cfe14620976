package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_DECISION;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_HOLD;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE_KEY;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_ROW;
import static io.escrowmq.storage.ignite.IgniteTable.MQ_TRIM;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.writing.GroupBatchEvaluator;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.Head;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.GroupOverlay.Visible;
import io.escrowmq.database.store.writing.HeldRow;
import io.escrowmq.database.store.writing.PreparedGroup;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.database.store.writing.WriterJob;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.TableRow;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.ignite.table.Tuple;
import org.jspecify.annotations.Nullable;

/** Reads the rows on which one group of batches depends, and derives the rows that it changes. */
final class GroupRows {

  private final StoreReader reader;
  private final StoreCaches caches;
  private final GroupOverlay overlay;
  private final RowChanges changes;
  private final Map<HoldId, Tuple> storedHolds = new HashMap<>();

  GroupRows(StoreReader reader, StoreCaches caches, GroupOverlay overlay, RowChanges changes) {
    this.reader = reader;
    this.caches = caches;
    this.overlay = overlay;
    this.changes = changes;
  }

  /** Evaluates the batches. The reads take no locks, because the commit's fence validates them. */
  PreparedGroup evaluate(List<WriterJob.Write> group, long clockMs, long maxBytes) {
    group.forEach(job -> overlay.readSet.add(job.batch().mutations()));
    readIds();
    readRows();
    PreparedGroup prepared =
        new GroupBatchEvaluator(overlay, clockMs, caches.decisions()).evaluate(group, maxBytes);
    overlay.visible.forEach(this::writeMessage);
    overlay.ids.forEach(this::writeHold);
    overlay.ids.forEach(this::writeDecision);
    caches.holdCounts().write(overlay, changes);
    overlay.rows.forEach(this::writeRow);
    for (Head head : overlay.heads.values()) {
      if (head.isTrimmed()) {
        changes.upsert(MQ_TRIM, head.id, head.min).set("first_offset", head.minBefore());
      }
    }
    return prepared;
  }

  private void readIds() {
    for (Tuple row : readUnknownIds(MQ_HOLD)) {
      HoldEntry entry = new IgniteEscrow(reader, caches).entry(row);
      storedHolds.put(entry.id(), row);
      overlay.ids.put(
          entry.id(),
          new IdState(
              new HeldRow(
                  entry,
                  row.intValue("size_bytes"),
                  () -> MessageColumns.hashes(row, entry.queue()),
                  null),
              HoldStatus.UNKNOWN));
    }
    for (Tuple row : readUnknownIds(MQ_DECISION)) {
      overlay.ids.put(IgniteEscrow.id(row), new IdState(null, IgniteEscrow.decision(row)));
    }
    overlay
        .readSet
        .ids
        .keySet()
        .forEach(id -> overlay.ids.putIfAbsent(id, new IdState(null, HoldStatus.UNKNOWN)));
  }

  private List<Tuple> readUnknownIds(IgniteTable table) {
    return reader.getAll(
        table,
        overlay.readSet.ids.keySet().stream()
            .filter(id -> !overlay.ids.containsKey(id))
            .map(id -> table.key(reader.store(), id.toString()))
            .toList());
  }

  private void readRows() {
    List<Tuple> keys =
        overlay.readSet.rows.keySet().stream()
            .map(key -> MQ_ROW.key(reader.store(), key.table(), key.key().toArray()))
            .toList();
    for (Tuple found : reader.getAll(MQ_ROW, keys)) {
      TableRow row = IgniteTables.row(found);
      overlay.rows.put(
          new RowKey(found.stringValue("table_name"), row.key()),
          new RowState(row.version(), row.value()));
    }
  }

  private void writeMessage(Visible visible) {
    Tuple row =
        changes
            .upsert(MQ_MESSAGE, visible.head().id, visible.offset())
            .set("store_position", visible.position())
            .set("store_ms", visible.storeMs());
    writeColumns(row, visible.message(), visible.hold());
    String uniqueKey = row.value("unique_key");
    Long uniqueHash =
        uniqueKey == null
            ? null
            : MessageColumns.uniqueHash(visible.head().queue.topic(), uniqueKey);
    row.set("unique_hash", uniqueHash);
    for (Long hash : visible.hashes()) {
      if (!hash.equals(uniqueHash)) {
        changes
            .upsert(MQ_MESSAGE_KEY, hash, visible.position())
            .set("store_ms", visible.storeMs())
            .set("queue_id", visible.head().id)
            .set("queue_offset", visible.offset());
      }
    }
  }

  private void writeColumns(Tuple row, @Nullable MessageRow message, @Nullable HoldId hold) {
    if (message != null) {
      MessageColumns.write(message, row, changes, overlay.counters);
    } else {
      MessageColumns.copy(Objects.requireNonNull(storedHolds.get(hold)), row);
    }
  }

  private void writeHold(HoldId id, IdState state) {
    HeldRow held = state.held;
    Tuple stored = storedHolds.get(id);
    if (held != null && !held.equals(state.heldBefore)) {
      HoldEntry entry = held.entry();
      Tuple row =
          changes
              .upsert(MQ_HOLD, id.toString())
              .set("kind", entry.kind().code())
              .set("wake_at_ms", entry.wakeAtMs())
              .set("held_at_ms", entry.heldAtMs())
              .set("attributes", entry.attributes().toArray())
              .set("queue_id", overlay.head(entry.queue()).id);
      writeColumns(row, held.message(), id);
    } else if (held == null && stored != null) {
      changes.delete(MQ_HOLD, id.toString());
      if (state.decision.state() == HoldStatus.State.DISCARDED) {
        MessageColumns.deleteBody(stored, changes);
      }
    }
  }

  private void writeDecision(HoldId id, IdState state) {
    HoldStatus decision = state.decision;
    if (decision.equals(state.decisionBefore)) {
      return;
    }
    if (decision.state() == HoldStatus.State.UNKNOWN) {
      changes.delete(MQ_DECISION, id.toString());
    } else {
      changes
          .upsert(MQ_DECISION, id.toString())
          .set("state", StoredDecisions.codeOf(decision))
          .set("queue_offset", decision.queueOffset())
          .set("store_position", decision.position())
          .set("decided_ms", decision.decidedAtMs());
    }
  }

  private void writeRow(RowKey key, RowState row) {
    if (!row.changed) {
      return;
    }
    if (row.value == null) {
      changes.delete(MQ_ROW, key.table(), key.key().toArray());
    } else {
      IgniteTables.write(changes, key.table(), new TableRow(key.key(), row.value, row.version));
    }
  }
}
