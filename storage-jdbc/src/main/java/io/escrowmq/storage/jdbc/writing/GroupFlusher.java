package io.escrowmq.storage.jdbc.writing;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.writing.GroupOverlay;
import io.escrowmq.database.store.writing.GroupOverlay.Head;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.GroupOverlay.Visible;
import io.escrowmq.database.store.writing.HeldRow;
import io.escrowmq.database.store.writing.StoredDecisions;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.storage.jdbc.buckets.BucketRegistry;
import io.escrowmq.storage.jdbc.buckets.JdbcBucket;
import io.escrowmq.storage.jdbc.database.HoldIdCodec;
import io.escrowmq.storage.jdbc.rows.BulkStatement;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Writes the changes of one group commit to the database, with one set-based statement per table.
 */
record GroupFlusher(
    StatementPipeline pipeline, BucketRegistry bucketRegistry, RowWriter rowWriter) {
  /**
   * Adds all changes to the pipeline, except the commit's row in {@code mq_group}. The caller must
   * flush the pipeline.
   */
  void write(GroupOverlay overlay) throws SQLException {
    verifyAssumptions(overlay);
    writeHeads(overlay);
    writeMessages(overlay);
    writeIds(overlay);
    writeRows(overlay);
  }

  /**
   * Verifies that the decisions and rows which were assumed to be absent do not exist. Unlike a
   * query, a delete reports a row count on every database; if the count is not 0, the transaction
   * is rolled back. The primary key of {@code mq_hold} verifies that the ids of inserted holds are
   * not held.
   */
  private void verifyAssumptions(GroupOverlay overlay) throws SQLException {
    List<@Nullable Object[]> ids = new ArrayList<>();
    List<@Nullable Object[]> notInserted = new ArrayList<>();
    for (HoldId id : overlay.assumedNew) {
      ids.add(values(HoldIdCodec.uuid(id)));
      if (overlay.id(id).held == null) {
        notInserted.add(ids.getLast());
      }
    }
    pipeline.add(BulkStatement.DELETE_HOLD, notInserted, 0);
    pipeline.add(BulkStatement.DELETE_DECISION, ids, 0);
    rowWriter.delete(overlay.assumedAbsent, 0);
  }

  /**
   * Writes new queues and raised minimum offsets to {@code mq_queue}. Appends need no update there,
   * because a queue's next offset is derived from its messages.
   */
  private void writeHeads(GroupOverlay overlay) throws SQLException {
    List<@Nullable Object[]> fresh = new ArrayList<>();
    List<@Nullable Object[]> changed = new ArrayList<>();
    for (Head head : overlay.heads.values()) {
      if (head.before == null) {
        fresh.add(values(head.id, head.queue.topic(), head.queue.queue(), head.min, head.next));
      } else if (head.min > head.before.min()) {
        changed.add(values(head.min, head.next, head.id));
      }
    }
    pipeline.add(BulkStatement.INSERT_QUEUE, fresh);
    pipeline.add(BulkStatement.TRIM_QUEUE, changed);
  }

  private void writeMessages(GroupOverlay overlay) throws SQLException {
    if (overlay.visible.isEmpty()) {
      return;
    }
    List<@Nullable Object[]> messages = new ArrayList<>();
    List<@Nullable Object[]> releases = new ArrayList<>();
    List<@Nullable Object[]> keys = new ArrayList<>();
    for (Visible visible : overlay.visible) {
      if (visible.message() != null) {
        messages.add(
            joined(
                values(visible.head().id, visible.offset(), visible.position(), visible.storeMs()),
                visible.message().toColumns()));
      } else if (visible.hold() != null) {
        releases.add(
            values(
                visible.offset(),
                visible.position(),
                visible.storeMs(),
                HoldIdCodec.uuid(visible.hold())));
      }
      visible.hashes().forEach(hash -> keys.add(values(hash, visible.position())));
    }
    // All messages of a group commit belong to one partition. Inserting into that partition
    // directly saves the database from routing each row.
    Optional<JdbcBucket> bucket = bucketRegistry.of(overlay.visible.getFirst().position());
    if (bucket.isPresent() && bucket.get().contains(overlay.visible.getLast().position())) {
      pipeline.add(BulkStatement.INSERT_MESSAGE.into(bucket.get().messages()), messages);
      pipeline.add(BulkStatement.RELEASE.into(bucket.get().messages()), releases);
      pipeline.add(BulkStatement.INSERT_KEY.into(bucket.get().keys()), keys);
    } else {
      pipeline.add(BulkStatement.INSERT_MESSAGE, messages);
      pipeline.add(BulkStatement.RELEASE, releases);
      pipeline.add(BulkStatement.INSERT_KEY, keys);
    }
  }

  private void writeIds(GroupOverlay overlay) throws SQLException {
    List<@Nullable Object[]> gone = new ArrayList<>();
    List<@Nullable Object[]> changed = new ArrayList<>();
    List<@Nullable Object[]> fresh = new ArrayList<>();
    List<@Nullable Object[]> replaced = new ArrayList<>();
    List<@Nullable Object[]> decided = new ArrayList<>();
    for (Map.Entry<HoldId, IdState> changedId : overlay.ids.entrySet()) {
      HoldId id = changedId.getKey();
      IdState state = changedId.getValue();
      HeldRow held = state.held;
      if (state.heldBefore != null && held == null) {
        gone.add(values(HoldIdCodec.uuid(id)));
      } else if (state.heldBefore != null && held != null && !held.equals(state.heldBefore)) {
        HoldEntry entry = held.entry();
        changed.add(
            values(
                entry.kind().code(),
                entry.wakeAtMs(),
                entry.attributes().toArray(),
                HoldIdCodec.uuid(id)));
      } else if (state.heldBefore == null && held != null) {
        fresh.add(fresh(overlay, held));
      }
      if (!state.decision.equals(state.decisionBefore)) {
        writeDecision(id, state, replaced, decided);
      }
    }
    pipeline.add(BulkStatement.DELETE_HOLD, gone);
    pipeline.add(BulkStatement.RESCHEDULE, changed);
    pipeline.add(BulkStatement.INSERT_HOLD, fresh);
    // Only an expired decision is replaced, and retention may be deleting it concurrently.
    pipeline.add(BulkStatement.DELETE_DECISION, replaced, StatementPipeline.ANY_COUNT);
    pipeline.add(BulkStatement.INSERT_DECISION, decided);
  }

  private static @Nullable Object[] fresh(GroupOverlay overlay, HeldRow held) {
    HoldEntry entry = held.entry();
    MessageRow message = held.message();
    if (message == null) {
      throw new IllegalStateException("hold " + entry.id() + " has no message");
    }
    return joined(
        values(
            HoldIdCodec.uuid(entry.id()),
            entry.kind().code(),
            entry.wakeAtMs(),
            entry.heldAtMs(),
            entry.attributes().toArray(),
            overlay.head(entry.queue()).id),
        message.toColumns());
  }

  private static void writeDecision(
      HoldId id,
      IdState state,
      List<@Nullable Object[]> replaced,
      List<@Nullable Object[]> decided) {
    if (state.decisionBefore.state() != HoldStatus.State.UNKNOWN) {
      replaced.add(values(HoldIdCodec.uuid(id)));
    }
    HoldStatus decision = state.decision;
    if (decision.state() != HoldStatus.State.UNKNOWN) {
      decided.add(
          values(
              HoldIdCodec.uuid(id),
              StoredDecisions.codeOf(decision),
              decision.queueOffset(),
              decision.position(),
              decision.decidedAtMs()));
    }
  }

  private void writeRows(GroupOverlay overlay) throws SQLException {
    Map<RowKey, RowState> put = new LinkedHashMap<>();
    List<RowKey> deleted = new ArrayList<>();
    overlay.rows.forEach((key, row) -> {
      if (row.changed && row.value == null) {
        deleted.add(key);
      } else if (row.changed) {
        put.put(key, row);
      }
    });
    rowWriter.delete(deleted, StatementPipeline.ANY_COUNT);
    rowWriter.put(put);
  }

  private static @Nullable Object[] values(@Nullable Object... values) {
    return values;
  }

  private static @Nullable Object[] joined(@Nullable Object[] first, @Nullable Object[] second) {
    @Nullable Object[] all = new @Nullable Object[first.length + second.length];
    System.arraycopy(first, 0, all, 0, first.length);
    System.arraycopy(second, 0, all, first.length, second.length);
    return all;
  }
}
