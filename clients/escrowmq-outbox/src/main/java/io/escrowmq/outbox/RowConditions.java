package io.escrowmq.outbox;

import io.escrowmq.tables.internal.Dialect;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** SQL conditions on {@code escrow_outbox}. A condition adds its parameters to the given values. */
final class RowConditions {

  private RowConditions() {}

  static String isInState(String stateOrPrefix, List<@Nullable Object> values) {
    values.add(stateOrPrefix.endsWith(":") ? stateOrPrefix + "%" : stateOrPrefix);
    // The concatenation keeps optimizers away from the index of states.
    return "concat(state, '') like ?";
  }

  static String hasKeyOf(String prefix, List<OutboxRow> rows, List<@Nullable Object> values) {
    return in(
        "state", rows.stream().map(row -> prefix + row.keyHash()).distinct().toList(), values);
  }

  static String in(String column, List<?> items, List<@Nullable Object> values) {
    return in(column, "?", items, values);
  }

  /** Pads the list to a power of two, so that statement caches hold only a few variants. */
  static String in(String column, String marker, List<?> items, List<@Nullable Object> values) {
    int size =
        Math.max(
            items.size(),
            Math.min(RowStore.MAX_PAGE_ROWS, Integer.highestOneBit(2 * items.size() - 1)));
    values.addAll(items);
    values.addAll(Collections.nCopies(size - items.size(), items.get(0)));
    return column + " in (" + marker + (", " + marker).repeat(size - 1) + ")";
  }

  /** The other databases' scripts declare a binary collation, so their index can serve groups. */
  static boolean isStateBinary(Dialect dialect) {
    return dialect != Dialect.H2 && dialect != Dialect.ORACLE;
  }

  static String exactState(Dialect dialect, String state) {
    return isStateBinary(dialect) ? state : dialect.exact(state);
  }
}
