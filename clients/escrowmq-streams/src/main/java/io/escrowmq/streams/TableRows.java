package io.escrowmq.streams;

import static java.util.Objects.requireNonNullElse;

import io.escrowmq.streams.internal.KeyExpiry;
import io.escrowmq.streams.runtime.ProcessingContext;
import io.escrowmq.streams.runtime.StateSlot;
import io.escrowmq.streams.runtime.StateStore;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Writes the rows of a table without windows, and reports each change to the table's listeners. */
final class TableRows<K, V> {
  /** The step whose events change the rows. */
  final RepartitionStep<?> step;

  final StateStore store;
  final Format<K> keys;
  final Function<byte[], V> read;
  final List<TableNode.Listener<V>> listeners = new ArrayList<>();

  /**
   * The stores that the deletion of an expired row may access, which must be loaded before the
   * timer fires. A table that is derived with {@code filter} or {@code map} shares this list with
   * its source table.
   */
  List<StateStore> storesOfExpiry = new ArrayList<>();

  /**
   * Decodes a new row if the table is read from a topic. Such a table validates every value, and
   * forwards a tombstone even if the key has no row.
   */
  @Nullable Function<byte[], V> readInput;

  /**
   * Whether the table supports {@code deleteWhen} and {@code expireAfter}. False for a table that
   * is computed from other tables.
   */
  boolean ownsRows;

  @Nullable Predicate<V> deleteWhen;
  @Nullable KeyExpiry expiry;

  TableRows(RepartitionStep<?> step, StateStore store, Format<K> keys, Function<byte[], V> read) {
    this.step = step;
    this.store = store;
    this.keys = keys;
    this.read = read;
  }

  /** Declares a store that a listener accesses, so that its state is loaded with the row's. */
  void use(StateStore other) {
    step.use(other);
    storesOfExpiry.add(other);
  }

  /**
   * Returns the current key's row for a join. A row that has expired at the current event time
   * counts as deleted.
   */
  @Nullable V find(ProcessingContext context) {
    byte[] stored = hasExpired(context) ? null : context.state(store).get(StateSlot.ONLY);
    return stored == null ? null : read.apply(stored);
  }

  /**
   * Returns the current key's stored row, or null if there is none. Deletes an expired row first.
   */
  byte @Nullable [] current(ProcessingContext context) {
    expireIfDue(context);
    return context.state(store).get(StateSlot.ONLY);
  }

  /** Deletes a row that has expired, so that no result depends on whether its timer has fired. */
  void expireIfDue(ProcessingContext context) {
    if (expiry != null && hasExpired(context)) {
      context.at(expiry.dueMs(context), this, (rows, it) -> delete(it));
    }
  }

  private boolean hasExpired(ProcessingContext context) {
    return expiry != null && expiry.dueMs(context) <= context.timeMs();
  }

  /** Sets the current key's stored row. Null deletes the row. */
  void put(byte @Nullable [] stored, ProcessingContext context) {
    boolean needsValue = readInput != null || deleteWhen != null || !listeners.isEmpty();
    V value =
        stored != null && needsValue ? requireNonNullElse(readInput, read).apply(stored) : null;
    if (stored == null || (value != null && deleteWhen != null && deleteWhen.test(value))) {
      delete(context);
      return;
    }
    if (expiry != null) {
      expiry.renew(context);
    }
    context.put(store, context.state(store), StateSlot.ONLY, stored);
    changed(value, context);
  }

  private void delete(ProcessingContext context) {
    if (expiry != null) {
      expiry.clear(context);
    }
    if (readInput != null || context.state(store).get(StateSlot.ONLY) != null) {
      context.put(store, context.state(store), StateSlot.ONLY, null);
      changed(null, context);
    }
  }

  private void changed(@Nullable V value, ProcessingContext context) {
    for (int i = 0; i < listeners.size(); i++) {
      listeners.get(i).changed(null, value, context);
    }
  }
}
