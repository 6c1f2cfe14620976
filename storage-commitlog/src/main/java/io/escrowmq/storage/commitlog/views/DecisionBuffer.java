package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.HoldDecision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.HoldId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the decisions that are not in the database yet. Only the sequencer makes changes; lookups
 * are thread-safe and see the published rows.
 */
final class DecisionBuffer {

  private static final int MAX_ROWS = 1 << 19;
  private static final int SLOTS = 1 << 18;

  private static final int HIGH = 0;
  private static final int LOW = 1;
  private static final int OFFSET = 2;
  private static final int POSITION = 3;

  /** The time of the decision times two, plus one for a release; -1 if the decision was deleted. */
  private static final int TIME = 4;

  private static final int WORDS = 5;
  private static final long DELETED = -1;

  private final RowGenerations generations =
      new RowGenerations(() -> RowBuffer.hashed(WORDS, MAX_ROWS, SLOTS));
  private final List<DeletedDecision> deletedWhileSealed = new ArrayList<>();

  /** A decision that was deleted while it was being written to the database. */
  private record DeletedDecision(HoldId id, HoldDecision holdDecision) {}

  /** Returns the buffered decision for the id, or null. */
  @Nullable HoldDecision find(HoldId id) {
    HoldDecision[] found = new HoldDecision[1];
    generations.find(
        hash(id),
        (rows, row) -> {
          if (matches(rows, row, id)) {
            found[0] = decision(rows, row);
          }
          return found[0] == null;
        });
    return found[0];
  }

  /** Visits all decisions in no particular order; a decision may be visited twice. */
  void forEach(BiConsumer<HoldId, HoldDecision> visitor) {
    generations.forEach((rows, row) -> {
      if (rows.get(row, TIME) != DELETED) {
        visitor.accept(id(rows, row), decision(rows, row));
      }
      return true;
    });
  }

  boolean hasBefore(long timeMs) {
    boolean[] found = new boolean[1];
    forEach((id, decision) -> found[0] |= decision.decidedAtMs() < timeMs);
    return found[0];
  }

  /**
   * Adds a decision, which is visible after {@link RowBuffer#publish()}. Returns false if the
   * buffer is full.
   */
  boolean add(HoldId id, HoldDecision decision) {
    RowBuffer rows = generations.current();
    if (rows.isFull()) {
      return false;
    }
    rows.add(
        hash(id),
        id.high(),
        id.low(),
        decision.queueOffset(),
        decision.position(),
        decision.decidedAtMs() << 1 | (decision.released() ? 1 : 0));
    return true;
  }

  /** Deletes an expired decision, if it is buffered. */
  void delete(HoldId id, HoldDecision decision) {
    deleteIn(generations.current(), id);
    RowBuffer sealed = generations.sealed();
    if (sealed != null && deleteIn(sealed, id)) {
      deletedWhileSealed.add(new DeletedDecision(id, decision));
    }
  }

  RowGenerations generations() {
    return generations;
  }

  /**
   * Drops the buffer that a background flush has finished writing to the database. Decisions that
   * were deleted during the flush are passed to {@code deleteStored}, because the flush may have
   * written them.
   */
  void dropSealed(BiConsumer<HoldId, HoldDecision> deleteStored) {
    generations.dropSealed();
    deletedWhileSealed.forEach(gone -> deleteStored.accept(gone.id(), gone.holdDecision()));
    deletedWhileSealed.clear();
  }

  static void store(RowBuffer rows, RowOrder order, DecidedIdFilter filter, RowSink sink) {
    order.visit(
        rows,
        HIGH,
        row -> {
          if (rows.get(row, TIME) != DELETED) {
            HoldId id = id(rows, row);
            HoldDecision decision = decision(rows, row);
            filter.add(id, decision.decidedAtMs());
            sink.put(ViewFamily.DECIDED, RowKeys.id(id), decision.encode(HoldsView.DISCARDED));
          }
        });
    for (int row = 0; row < rows.size(); row++) {
      if (rows.get(row, TIME) != DELETED) {
        long decidedAtMs = rows.get(row, TIME) >> 1;
        sink.putKey(ViewFamily.DECIDED_AT, RowKeys.decidedAt(decidedAtMs, id(rows, row)));
      }
    }
  }

  private static boolean deleteIn(RowBuffer rows, HoldId id) {
    boolean[] found = {false};
    rows.findAll(
        hash(id),
        row -> {
          if (matches(rows, row, id)) {
            rows.set(row, TIME, DELETED);
            found[0] = true;
          }
          return true;
        });
    return found[0];
  }

  private static boolean matches(RowBuffer rows, int row, HoldId id) {
    return rows.get(row, LOW) == id.low()
        && rows.get(row, HIGH) == id.high()
        && rows.get(row, TIME) != DELETED;
  }

  private static HoldId id(RowBuffer rows, int row) {
    return new HoldId(rows.get(row, HIGH), rows.get(row, LOW));
  }

  private static HoldDecision decision(RowBuffer rows, int row) {
    long time = rows.get(row, TIME);
    return new HoldDecision(
        (time & 1) == 1, rows.get(row, OFFSET), rows.get(row, POSITION), time >> 1);
  }

  private static long hash(HoldId id) {
    return id.high() * 31 + id.low();
  }
}
