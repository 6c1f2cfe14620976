package io.escrowmq.sql.operator;

import io.escrowmq.sql.operator.RelationColumn.Role;
import io.escrowmq.sql.plan.WindowSpec;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;

/**
 * Reports a step that needs a window or an order of rows that an earlier step has discarded. Every
 * step records such a loss in {@link RelationColumn#windowSource} and {@link Relation#ties}.
 */
final class TimePropertyChecker {
  private static final String SAME_TIME =
      " in time order, but an earlier step gives all rows of a window the same time; ";

  private final Relation input;
  private final ScriptPosition position;
  private final TranslationContext context;

  TimePropertyChecker(Relation input, ScriptPosition position, TranslationContext context) {
    this.input = input;
    this.position = position;
    this.context = context;
  }

  /** Checks a step that updates its results, given the window sources of its key. */
  void checkUpdatingKey(String clause, List<Role> sources) {
    if (sources.containsAll(List.of(Role.WINDOW_START, Role.WINDOW_END))) {
      context
          .defects()
          .add(
              position,
              clause
                  + " would update its result for each row instead of closing the window, because window_start and window_end are plain values"
                  + " after an expression, an interval or outer join, a pattern, or a UNION ALL of different windows or of rows and totals;"
                  + " use the unchanged bounds, and apply the window function after such a step");
    } else if (sources.stream().anyMatch(Role.OF_WINDOW::contains)) {
      context.warn(
          position,
          clause
              + " has only a part of a window, so each row updates the result; for one result per window, use the unchanged window_start and window_end");
    }
  }

  /**
   * Checks an output whose key can get the results of several windows. The key of totals recurs in
   * each window, whereas the key of other rows may be unique.
   */
  void checkOutputKey(String table, List<Integer> key, boolean isPrimary) {
    WindowSpec window = input.window();
    if (window == null
        || !window.closed()
        || key.isEmpty()
        || input.ties().emission() != TimeTies.Emission.WINDOWS_IN_ANY_ORDER
        || input.select(key).stream().anyMatch(it -> identifies(it, window))) {
      return;
    }
    String reason =
        "windows that close together reach "
            + table
            + " in any order, so a key can end with the result of an older window;"
            + " add window_end to the key, or keep the newest result with QUALIFY ROW_NUMBER() OVER (PARTITION BY key ORDER BY window_end DESC) = 1";
    if (isPrimary && input.ties().ofTotals()) {
      context.defects().add(position, reason);
    } else {
      context.warn(position, reason);
    }
  }

  /** A value that is computed from both bounds has no window source, but its origin names them. */
  private static boolean identifies(RelationColumn column, WindowSpec window) {
    return switch (column.windowSource()) {
      case WINDOW_START -> !window.grid().cumulative();
      case WINDOW_END, WINDOW_TIME -> true;
      default ->
          column.origin().contains("window_end(") && !column.origin().startsWith("ROW_NUMBER");
    };
  }

  /** Checks OVER or a pattern whose only order is the event time. */
  void checkOrderBy(String clause, List<String> partitionOrigins) {
    if (!input.ties().areOrderedWithin(partitionOrigins)) {
      context
          .defects()
          .add(
              position,
              clause
                  + " reads rows"
                  + SAME_TIME
                  + "add a column that orders these rows to ORDER BY (with a ROWS frame for an aggregate), or their key to PARTITION BY");
    }
  }

  /**
   * Returns the column by which order-dependent aggregates order a group, or -1 for the event time.
   *
   * @param selectsValue whether the order decides which value is the result, and not only the order
   *     of a list
   */
  int orderColumn(List<Integer> group, boolean selectsValue) {
    List<String> origins = RelationColumn.origins(input.select(group));
    if (input.ties().areOrderedWithin(origins)) {
      return -1;
    }
    int original = input.indexOf(Role.ORIGINAL_TIME);
    if (original >= 0) {
      return original;
    }
    String reason =
        (selectsValue ? "FIRST_VALUE and LAST_VALUE read" : "LISTAGG reads")
            + " rows"
            + SAME_TIME
            + (input.ties().ofTotals()
                ? "group by all keys of the earlier GROUP BY"
                : "put the earlier steps into a view that selects the WATERMARK column, replace a window join of rows with an interval join")
            + ", or compute the aggregate directly on the window function";
    if (selectsValue || !input.ties().ofTotals()) {
      context.defects().add(position, reason);
    } else {
      context.warn(position, reason);
    }
    return -1;
  }
}
