package io.escrowmq.database.store.writing;

import io.escrowmq.database.store.rows.MessageRow;
import io.escrowmq.database.store.rows.PreparedBatch;
import io.escrowmq.database.store.writing.GroupOverlay.Head;
import io.escrowmq.database.store.writing.GroupOverlay.IdState;
import io.escrowmq.database.store.writing.GroupOverlay.RowKey;
import io.escrowmq.database.store.writing.GroupOverlay.RowState;
import io.escrowmq.database.store.writing.GroupOverlay.Visible;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Preconditions;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Evaluates the batches of one group commit, and applies them in memory to a {@link GroupOverlay}.
 */
public record GroupBatchEvaluator(GroupOverlay overlay, long clockMs, StoredDecisions decisions)
    implements Preconditions.Known {

  /**
   * Applies the first batches in order, as many as fit into one transaction. The overlay must have
   * the data of their read set.
   *
   * @param maxBytes limits the new bytes and the stored bodies that the transaction moves; exceeded
   *     only by a single batch
   */
  public PreparedGroup evaluate(List<WriterJob.Write> offered, long maxBytes) {
    List<WriterJob.Write> group = offered.subList(0, countFitting(offered, maxBytes));
    long holdsBefore = overlay.counters.holds;
    List<BatchResult> results = new ArrayList<>(group.size());
    boolean durable = false;
    boolean changes = false;
    for (WriterJob.Write job : group) {
      durable |= job.batch().durable();
      try {
        WriteReceipt receipt = apply(job.batch());
        changes |= receipt.applied();
        results.add(new BatchResult.Receipt(receipt));
      } catch (StorageException.Fenced fenced) {
        results.add(new BatchResult.Refusal(fenced));
      }
    }
    boolean significant =
        durable || !overlay.visible.isEmpty() || overlay.counters.holds != holdsBefore;
    return new PreparedGroup(overlay, group, results, changes, durable, changes && significant);
  }

  private int countFitting(List<WriterJob.Write> offered, long maxBytes) {
    long bytes = 0;
    for (int count = 0; count < offered.size(); count++) {
      PreparedBatch batch = offered.get(count).batch();
      bytes += batch.bytes();
      for (Mutation mutation : batch.mutations()) {
        bytes += storedBytesMovedBy(mutation);
      }
      if (bytes > maxBytes && count > 0) {
        return count;
      }
    }
    return offered.size();
  }

  /** A database copies the body of a released hold, and may log the whole row of a changed one. */
  private int storedBytesMovedBy(Mutation mutation) {
    HeldRow stored =
        switch (mutation) {
          case Mutation.Release it -> overlay.id(it.id()).heldBefore;
          case Mutation.Discard it -> overlay.id(it.id()).heldBefore;
          case Mutation.Reschedule it -> overlay.id(it.id()).heldBefore;
          default -> null;
        };
    return stored == null ? 0 : stored.sizeBytes();
  }

  /**
   * Checks all preconditions against the state before the batch, and then applies the changes in
   * order.
   *
   * @throws StorageException.Fenced if the batch belongs to a lease that has ended
   */
  public WriteReceipt apply(PreparedBatch batch) {
    List<Mutation> mutations = batch.mutations();
    Optional<List<Outcome>> rejected = Preconditions.evaluate(mutations, this);
    if (rejected.isPresent()) {
      return new WriteReceipt(false, nowMs(), rejected.get());
    }
    overlay.counters.storeMs = nowMs();
    List<Outcome> outcomes = new ArrayList<>(mutations.size());
    for (int i = 0; i < mutations.size(); i++) {
      outcomes.add(change(batch, i));
    }
    return new WriteReceipt(true, overlay.counters.storeMs, outcomes);
  }

  /** Returns the store's time, which follows the clock but never goes backwards. */
  private long nowMs() {
    return Math.max(overlay.counters.storeMs, clockMs);
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    RowState row = overlay.row(new RowKey(table, key));
    Bytes value = row.value == null ? Bytes.EMPTY : row.value;
    return row.version == Mutation.Require.ABSENT
        ? Optional.empty()
        : Optional.of(new TableRow(key, value, row.version));
  }

  @Override
  public HoldStatus status(HoldId id) {
    IdState state = overlay.id(id);
    return state.held == null ? decisions.unlessExpired(state.decision) : HoldStatus.HELD;
  }

  private Outcome change(PreparedBatch batch, int index) {
    return switch (batch.mutations().get(index)) {
      case Mutation.Append append -> {
        MessageRow row = batch.row(index);
        yield append(overlay.head(append.queue()), row, overlay.counters.storeMs);
      }
      case Mutation.Hold hold -> hold(hold.entry(overlay.counters.storeMs), batch.row(index));
      case Mutation.Release release -> release(release.id());
      case Mutation.Discard discard -> discard(discard.id());
      case Mutation.Reschedule reschedule -> reschedule(reschedule);
      case Mutation.Put put -> {
        RowState row = overlay.row(new RowKey(put.table(), put.key()));
        row.version = ++overlay.counters.lastVersion;
        row.value = put.value();
        row.changed = true;
        yield Outcome.APPLIED;
      }
      case Mutation.Delete delete -> {
        RowState row = overlay.row(new RowKey(delete.table(), delete.key()));
        row.version = Mutation.Require.ABSENT;
        row.value = null;
        row.changed = true;
        yield Outcome.APPLIED;
      }
      case Mutation.Trim trim -> trim(trim);
      case Mutation.Restore.Begin begin -> begin(begin);
      case Mutation.Restore.Visible visible ->
          append(overlay.head(visible.queue()), batch.row(index), visible.message().storeTimeMs());
      case Mutation.Restore.Held held -> hold(held.entry(), batch.row(index));
      case Mutation.Restore.Decided decided -> decided(decided);
      case Mutation.Require ignored -> Outcome.APPLIED;
      case Mutation.RequireHeld ignored -> Outcome.APPLIED;
      case Mutation.Fence ignored -> Outcome.APPLIED;
    };
  }

  private Outcome begin(Mutation.Restore.Begin begin) {
    Head head = overlay.existingHead(begin.queue());
    if (head != null && head.next > 0) {
      return Outcome.NOT_APPLIED;
    }
    if (begin.firstOffset() > 0) {
      overlay.head(begin.queue()).begin(begin.firstOffset());
    }
    return Outcome.APPLIED;
  }

  private Outcome append(Head head, MessageRow row, long storeMs) {

    return append(head, row, null, storeMs, row.fields().sizeBytes(), row.hashes());
  }

  private Outcome append(
      Head head,
      @Nullable MessageRow message,
      @Nullable HoldId hold,
      long storeMs,
      int sizeBytes,
      Set<Long> hashes) {
    long offset = head.next++;
    long position = ++overlay.counters.lastPosition;
    overlay.counters.visibleMessages++;
    overlay.counters.visibleBytes += sizeBytes;
    overlay.visible.add(new Visible(head, offset, position, storeMs, message, hold, hashes));
    return Outcome.appended(offset, position);
  }

  private Outcome decided(Mutation.Restore.Decided decided) {
    HoldStatus known = status(decided.id());
    if (known.state() != HoldStatus.State.UNKNOWN) {
      return Outcome.of(known);
    }
    overlay.id(decided.id()).decision = decided.status();
    return Outcome.APPLIED;
  }

  private Outcome hold(HoldEntry entry, MessageRow row) {
    IdState state = overlay.id(entry.id());
    HoldStatus known = status(entry.id());
    if (known.state() != HoldStatus.State.UNKNOWN) {
      return Outcome.of(known);
    }
    overlay.head(entry.queue());
    state.held = new HeldRow(entry, row.fields().sizeBytes(), row::hashes, row);
    state.decision = HoldStatus.UNKNOWN;
    overlay.counters.holds++;
    return Outcome.APPLIED;
  }

  private Outcome release(HoldId id) {
    IdState state = overlay.id(id);
    HeldRow held = state.held;
    if (held == null) {
      return Outcome.of(status(id));
    }
    Outcome outcome =
        append(
            overlay.head(held.entry().queue()),
            held.message(),
            held.message() == null ? id : null,
            overlay.counters.storeMs,
            held.sizeBytes(),
            held.hashes().get());
    decide(
        state,
        new HoldStatus(
            HoldStatus.State.RELEASED,
            outcome.queueOffset(),
            outcome.position(),
            overlay.counters.storeMs));
    return outcome;
  }

  private Outcome discard(HoldId id) {
    IdState state = overlay.id(id);
    if (state.held == null) {
      return Outcome.of(status(id));
    }
    decide(state, new HoldStatus(HoldStatus.State.DISCARDED, -1, -1, overlay.counters.storeMs));
    return Outcome.APPLIED;
  }

  private void decide(IdState state, HoldStatus decision) {
    state.held = null;
    state.decision = decision;
    overlay.counters.holds--;
  }

  private Outcome reschedule(Mutation.Reschedule change) {
    IdState state = overlay.id(change.id());
    HeldRow held = state.held;
    if (held == null) {
      return Outcome.of(status(change.id()));
    }
    HoldEntry entry =
        held.entry().rescheduled(change.kind(), change.wakeAtMs(), change.attributes());
    state.held = new HeldRow(entry, held.sizeBytes(), held.hashes(), held.message());
    return Outcome.APPLIED;
  }

  private Outcome trim(Mutation.Trim trim) {
    Head head = overlay.existingHead(trim.queue());
    if (head != null) {
      head.min = Math.max(head.min, Math.min(trim.newMinOffset(), head.next));
    }
    return Outcome.APPLIED;
  }
}
