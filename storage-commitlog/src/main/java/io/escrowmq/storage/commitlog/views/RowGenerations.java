package io.escrowmq.storage.commitlog.views;

import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The rows that are not in the database yet: the current generation, which receives new rows, and
 * the sealed generation, which is being flushed. A reader checks here first and the database
 * second, and so misses no row. Only the sequencer makes changes; lookups are thread-safe.
 */
final class RowGenerations {

  private final Supplier<RowBuffer> next;
  private volatile RowBuffer current;
  private volatile @Nullable RowBuffer sealed;

  /** Visits a row; returns false to end the search. */
  @FunctionalInterface
  interface Visitor {
    boolean row(RowBuffer rows, int row);
  }

  RowGenerations(Supplier<RowBuffer> next) {
    this.next = next;
    this.current = next.get();
  }

  RowBuffer current() {
    return current;
  }

  /** Returns the generation that is being flushed to the database, if any. */
  @Nullable RowBuffer sealed() {
    return sealed;
  }

  /** Seals the current generation and starts an empty one. All rows must be published. */
  RowBuffer seal() {
    RowBuffer full = current;
    sealed = full;
    current = next.get();
    return full;
  }

  /** Drops the sealed generation once it is in the database. */
  void dropSealed() {
    sealed = null;
  }

  /** Drops both generations once they are in the database. */
  void drop() {
    sealed = null;
    if (current.size() > 0) {
      current = next.get();
    }
  }

  /**
   * Returns the current generation and, if there is one, the generation that is being flushed. The
   * returned buffers stay readable even after their rows are flushed.
   */
  List<RowBuffer> both() {
    // With the opposite read order, a row that is sealed between the two reads could be missed.
    RowBuffer first = current;
    RowBuffer second = sealed;
    return second == null ? List.of(first) : List.of(first, second);
  }

  /** Visits the published rows that may have the hash. */
  void find(long hash, Visitor visitor) {
    // With the opposite read order, a row that is sealed between the two reads could be missed.
    RowBuffer first = current;
    RowBuffer second = sealed;
    boolean[] more = {true};
    first.find(hash, row -> more[0] = visitor.row(first, row));
    if (more[0] && second != null) {
      second.find(hash, row -> visitor.row(second, row));
    }
  }

  /** Visits all published rows. */
  void forEach(Visitor visitor) {
    for (RowBuffer rows : both()) {
      rows.forEach(row -> visitor.row(rows, row));
    }
  }
}
