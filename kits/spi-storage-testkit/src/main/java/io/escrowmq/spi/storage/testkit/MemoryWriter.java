package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.BatchLimits;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HeldMessage;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Outcome;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Preconditions;
import java.time.Duration;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/** Applies batches to the contents. Called only while the {@link MemoryStoreLock} is held. */
record MemoryWriter(MemoryContents contents, TimeSource time, Duration decisionRetention)
    implements Preconditions.Known {
  /**
   * Evaluates all preconditions against the state before the batch, and then applies the changes in
   * order.
   */
  WriteReceipt apply(WriteBatch batch) {
    long _ = BatchLimits.check(batch);
    Optional<List<Outcome>> rejected = Preconditions.evaluate(batch.mutations(), this);
    if (rejected.isPresent()) {
      return new WriteReceipt(false, nowMs(), rejected.get());
    }
    contents.lastStoreTimeMs = nowMs();
    List<Outcome> outcomes = batch.mutations().stream().map(this::change).toList();
    return new WriteReceipt(true, nowMs(), outcomes);
  }

  /** Returns the store time, which follows the clock but never moves backwards. */
  long nowMs() {
    return Math.max(contents.lastStoreTimeMs, time.nowMs());
  }

  @Override
  public HoldStatus status(HoldId id) {
    if (contents.held.containsKey(id)) {
      return HoldStatus.HELD;
    }
    HoldStatus decision = contents.decided.getOrDefault(id, HoldStatus.UNKNOWN);
    return isExpired(decision) ? HoldStatus.UNKNOWN : decision;
  }

  /** Whether the decision is older than the decision retention period. */
  boolean isExpired(HoldStatus decision) {
    return nowMs() - decision.decidedAtMs() > decisionRetention.toMillis();
  }

  private Outcome change(Mutation mutation) {
    return switch (mutation) {
      case Mutation.Append append ->
          appended(append.queue(), append.message(), contents.lastStoreTimeMs);
      case Mutation.Hold hold -> held(hold.entry(contents.lastStoreTimeMs), hold.message());
      case Mutation.Release release -> release(release.id());
      case Mutation.Discard discard -> discard(discard.id());
      case Mutation.Reschedule reschedule -> reschedule(reschedule);
      case Mutation.Put put -> put(put);
      case Mutation.Delete delete -> {
        rows(delete.table()).remove(delete.key());
        yield Outcome.APPLIED;
      }
      case Mutation.Trim trim -> {
        contents.trim(trim.queue(), trim.newMinOffset());
        yield Outcome.APPLIED;
      }
      case Mutation.Restore.Begin begin ->
          contents.begin(begin.queue(), begin.firstOffset())
              ? Outcome.APPLIED
              : Outcome.NOT_APPLIED;
      case Mutation.Restore.Visible visible ->
          appended(visible.queue(), visible.message(), visible.message().storeTimeMs());
      case Mutation.Restore.Held held -> held(held.entry(), held.message());
      case Mutation.Restore.Decided decided -> decided(decided);
      case Mutation.Require ignored -> Outcome.APPLIED;
      case Mutation.RequireHeld ignored -> Outcome.APPLIED;
      case Mutation.Fence ignored -> Outcome.APPLIED;
    };
  }

  private Outcome held(HoldEntry entry, Message message) {
    if (status(entry.id()).state() != HoldStatus.State.UNKNOWN) {
      return stateOf(entry.id(), Outcome.of(Outcome.Result.ALREADY_HELD));
    }
    contents.putHold(new HeldMessage(entry, message.copy()));
    contents.decided.remove(entry.id());
    return Outcome.APPLIED;
  }

  private Outcome decided(Mutation.Restore.Decided decided) {
    if (status(decided.id()).state() != HoldStatus.State.UNKNOWN) {
      return stateOf(decided.id(), Outcome.of(Outcome.Result.ALREADY_HELD));
    }
    contents.decided.put(decided.id(), decided.status());
    return Outcome.APPLIED;
  }

  private Outcome release(HoldId id) {
    HeldMessage held = contents.removeHold(id);
    if (held == null) {
      return stateOf(id, Outcome.NOT_APPLIED);
    }
    Message visible =
        contents.append(held.entry().queue(), held.message(), contents.lastStoreTimeMs);
    contents.decided.put(
        id,
        new HoldStatus(
            HoldStatus.State.RELEASED,
            visible.queueOffset(),
            visible.position(),
            contents.lastStoreTimeMs));
    return appended(visible);
  }

  private Outcome discard(HoldId id) {
    HeldMessage held = contents.removeHold(id);
    if (held == null) {
      return stateOf(id, Outcome.NOT_APPLIED);
    }
    contents.decided.put(
        id, new HoldStatus(HoldStatus.State.DISCARDED, -1, -1, contents.lastStoreTimeMs));
    return Outcome.APPLIED;
  }

  private Outcome reschedule(Mutation.Reschedule change) {
    HeldMessage held = contents.held.get(change.id());
    if (held == null) {
      return stateOf(change.id(), Outcome.NOT_APPLIED);
    }
    HoldEntry entry =
        held.entry().rescheduled(change.kind(), change.wakeAtMs(), change.attributes());
    contents.putHold(new HeldMessage(entry, held.message()));
    return Outcome.APPLIED;
  }

  private Outcome put(Mutation.Put put) {
    TableRow row = new TableRow(put.key(), put.value(), ++contents.lastVersion);
    rows(put.table()).put(put.key(), row);
    return Outcome.APPLIED;
  }

  private Outcome stateOf(HoldId id, Outcome ifHeld) {
    HoldStatus status = status(id);
    return status.state() == HoldStatus.State.HELD ? ifHeld : Outcome.of(status);
  }

  private NavigableMap<Bytes, TableRow> rows(String table) {
    return contents.tables.computeIfAbsent(table, ignored -> new TreeMap<>());
  }

  @Override
  public Optional<TableRow> row(String table, Bytes key) {
    return Optional.ofNullable(rows(table).get(key));
  }

  private Outcome appended(QueueId queue, Message message, long storeTimeMs) {
    return appended(contents.append(queue, message, storeTimeMs));
  }

  private static Outcome appended(Message message) {
    return Outcome.appended(message.queueOffset(), message.position());
  }
}
