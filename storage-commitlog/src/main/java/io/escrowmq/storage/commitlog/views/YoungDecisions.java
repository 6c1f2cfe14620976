package io.escrowmq.storage.commitlog.views;

import io.escrowmq.rocksdb.files.Decision;
import io.escrowmq.rocksdb.files.RowKeys;
import io.escrowmq.spi.storage.HoldId;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the decisions that are not in the database yet. Only the sequencer makes changes; lookups are thread-safe and see the published rows.
 */
final class YoungDecisions {

  private static final int MOST = 1 << 19;
  private static final int SLOTS = 1 << 18;

  private static final int HIGH = 0;
  private static final int LOW = 1;
  private static final int OFFSET = 2;
  private static final int POSITION = 3;

  /**
   * The time of the decision times two, plus one for a release; -1 if the decision was deleted.
   */
  private static final int TIME = 4;

  private static final int WORDS = 5;
  private static final long FORGOTTEN = -1;

  private final Generations generations =
      new Generations(() -> YoungRows.hashed(WORDS, MOST, SLOTS));
  private final List<Forgotten> underWay = new ArrayList<>();

  /**
   * A decision that was deleted while it was being written to the database.
   */
  private record Forgotten(HoldId id, Decision decision) {}

  /**
   * Returns the buffered decision for the id, or null.
   */
  @Nullable Decision find(HoldId id) {
    Decision[] found = new Decision[1];
    generations.find(
        hash(id),
        (rows, row) -> {
          if (is(rows, row, id)) {
            found[0] = decision(rows, row);
          }
          return found[0] == null;
        });
    return found[0];
  }

  /**
   * Visits all decisions in no particular order; a decision may be visited twice.
   */
  void forEach(BiConsumer<HoldId, Decision> visitor) {
    generations.forEach((rows, row) -> {
      if (rows.get(row, TIME) != FORGOTTEN) {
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
   * Adds a decision, which is visible after {@link YoungRows#show()}. Returns false if the buffer is full.
   */
  boolean add(HoldId id, Decision decision) {
    YoungRows rows = generations.current();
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

  /**
   * Deletes an expired decision, if it is buffered.
   */
  void forget(HoldId id, Decision decision) {
    forgetIn(generations.current(), id);
    YoungRows sealed = generations.sealed();
    if (sealed != null && forgetIn(sealed, id)) {
      underWay.add(new Forgotten(id, decision));
    }
  }

  Generations generations() {
    return generations;
  }

  /**
   * Drops the sealed rows once they are in the database, and deletes there the decisions that were deleted meanwhile.
   */
  void dropSealed(BiConsumer<HoldId, Decision> forgotten) {
    generations.dropSealed();
    underWay.forEach(gone -> forgotten.accept(gone.id(), gone.decision()));
    underWay.clear();
  }

  static void store(YoungRows rows, RowOrder order, DecidedSpans spans, RowSink sink) {
    order.visit(
        rows,
        HIGH,
        row -> {
          if (rows.get(row, TIME) != FORGOTTEN) {
            HoldId id = id(rows, row);
            Decision decision = decision(rows, row);
            spans.add(id, decision.decidedAtMs());
            sink.put(ViewFamily.DECIDED, RowKeys.id(id), decision.encode(Holds.DISCARDED));
          }
        });
    for (int row = 0; row < rows.size(); row++) {
      if (rows.get(row, TIME) != FORGOTTEN) {
        long decidedAtMs = rows.get(row, TIME) >> 1;
        sink.mark(ViewFamily.DECIDED_AT, RowKeys.decidedAt(decidedAtMs, id(rows, row)));
      }
    }
  }

  private static boolean forgetIn(YoungRows rows, HoldId id) {
    boolean[] found = {false};
    rows.findAll(
        hash(id),
        row -> {
          if (is(rows, row, id)) {
            rows.set(row, TIME, FORGOTTEN);
            found[0] = true;
          }
          return true;
        });
    return found[0];
  }

  private static boolean is(YoungRows rows, int row, HoldId id) {
    return rows.get(row, LOW) == id.low()
        && rows.get(row, HIGH) == id.high()
        && rows.get(row, TIME) != FORGOTTEN;
  }

  private static HoldId id(YoungRows rows, int row) {
    return new HoldId(rows.get(row, HIGH), rows.get(row, LOW));
  }

  private static Decision decision(YoungRows rows, int row) {
    long time = rows.get(row, TIME);
    return new Decision((time & 1) == 1, rows.get(row, OFFSET), rows.get(row, POSITION), time >> 1);
  }

  private static long hash(HoldId id) {
    return id.high() * 31 + id.low();
  }
}
