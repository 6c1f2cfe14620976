package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.script.IntervalLiterals;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.streams.WindowGrid;
import io.escrowmq.streams.WindowGrid.Length;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.jspecify.annotations.Nullable;

/**
 * Plans one call of a window table function. Calcite's own TUMBLE, HOP and SESSION are not used,
 * because they lack {@code window_time} and Flink's form of SESSION.
 */
final class WindowCallPlanner {

  /**
   * One day in January and one in July, which give a time zone's offsets with and without daylight
   * saving time.
   */
  private static final List<Instant> WINTER_AND_SUMMER =
      List.of(Instant.parse("2026-01-15T00:00:00Z"), Instant.parse("2026-07-15T00:00:00Z"));

  private final SqlCall call;
  private final ScriptSettings settings;
  private final ScriptPosition position;
  private final String name;

  WindowCallPlanner(SqlCall call, ScriptSettings settings) {
    this.call = call;
    this.settings = settings;
    this.position = ScriptPosition.of(call);
    this.name = call.getOperator().getName().toUpperCase(Locale.ROOT);
  }

  WindowAssignment plan(Function<SqlNode, PlannedQuery> inputs) {
    List<SqlNode> arguments = arguments();
    SqlNode table = arguments.get(0);
    List<SqlNode> partitionKey = List.of();
    if (table.getKind() == SqlKind.SET_SEMANTICS_TABLE
        && name.equals("SESSION")
        && ((SqlCall) table).<SqlNodeList>operand(2).isEmpty()) {
      partitionKey = ((SqlCall) table).<SqlNodeList>operand(1);
      table = ((SqlCall) table).operand(0);
    }
    if (!table.isA(SqlKind.QUERY)
        || !(arguments.get(1) instanceof SqlCall descriptor)
        || !descriptor.getOperator().isName("DESCRIPTOR", false)
        || descriptor.operandCount() != 1) {
      throw usage("wrong arguments for " + name);
    }
    PlannedQuery input = inputs.apply(table);
    if (!Collections.disjoint(input.names(), WindowAssignment.COLUMNS)) {
      throw position.refuse(
          "the input already has a column window_start, window_end or window_time; rename it, as in window_time AS ts");
    }
    SqlNode time = ((SqlCall) arguments.get(1)).operand(0);
    return new WindowAssignment(
        input.root(),
        new WindowAssignment.Call(
            spec(arguments),
            input.column(time),
            partitionKey.stream().map(input::column).toList(),
            ScriptPosition.of(time)),
        false);
  }

  private List<SqlNode> arguments() {
    List<String> all =
        switch (name) {
          case "TUMBLE" -> List.of("DATA", "TIMECOL", "SIZE", "OFFSET");
          case "HOP" -> List.of("DATA", "TIMECOL", "SLIDE", "SIZE", "OFFSET");
          case "CUMULATE" -> List.of("DATA", "TIMECOL", "STEP", "SIZE", "OFFSET");
          case "SESSION" -> List.of("DATA", "TIMECOL", "GAP");
          default ->
              throw position.refuse(
                  "the table function "
                      + name
                      + " is not supported; use TUMBLE, HOP, CUMULATE or SESSION");
        };
    List<String> parameters =
        all.stream()
            .filter(it -> !it.equals("OFFSET") || call.operandCount() == all.size())
            .toList();
    Map<String, SqlNode> named = new HashMap<>();
    for (int i = 0; i < parameters.size() && call.operandCount() == parameters.size(); i++) {
      if (call.operand(i) instanceof SqlCall pair
          && pair.getKind() == SqlKind.ARGUMENT_ASSIGNMENT) {
        named.put(pair.operand(1).toString().toUpperCase(Locale.ROOT), pair.operand(0));
      } else {
        named.put(parameters.get(i), call.operand(i));
      }
    }
    return parameters.stream()
        .map(it ->
            Optional.ofNullable(named.get(it))
                .orElseThrow(() -> usage("wrong arguments for " + name)))
        .toList();
  }

  private InvalidScriptException usage(String reason) {
    return position.refuse(
        reason
            + "; write "
            + switch (name) {
              case "HOP" -> "HOP(TABLE t, DESCRIPTOR(ts), slide, size [, offset])";
              case "CUMULATE" -> "CUMULATE(TABLE t, DESCRIPTOR(ts), step, size [, offset])";
              case "SESSION" -> "SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), gap)";
              default -> "TUMBLE(TABLE t, DESCRIPTOR(ts), size [, offset])";
            });
  }

  private WindowSpec spec(List<SqlNode> arguments) {
    WindowSpec.Kind kind = WindowSpec.Kind.valueOf(name);
    if (kind == WindowSpec.Kind.SESSION) {
      Length gap = new Length(0, IntervalLiterals.millis(arguments.get(2), 1));
      return new WindowSpec(kind, new WindowGrid(gap, gap, Length.ZERO, false, null), false);
    }
    int sizeIndex = kind == WindowSpec.Kind.TUMBLE ? 2 : 3;
    boolean cumulative = kind == WindowSpec.Kind.CUMULATE;
    try {
      Length step = IntervalLiterals.length(arguments.get(2));
      Length size = IntervalLiterals.length(arguments.get(sizeIndex));
      Length offset =
          arguments.size() > sizeIndex + 1
              ? IntervalLiterals.length(arguments.get(sizeIndex + 1))
              : Length.ZERO;
      WindowGrid inUtc = new WindowGrid(size, step, offset, cumulative, null);
      WindowGrid grid = new WindowGrid(size, step, offset, cumulative, zoneOf(inUtc));
      boolean isTumbling = grid.zone() != null && !cumulative && size.equals(step);
      return new WindowSpec(isTumbling ? WindowSpec.Kind.TUMBLE : kind, grid, false);
    } catch (IllegalArgumentException e) {
      throw usage(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the zone whose clock the windows follow. Windows that start at the same clock times in
   * winter and summer even with a constant length, such as hours, get a fixed offset, or null for
   * UTC.
   */
  private @Nullable ZoneId zoneOf(WindowGrid grid) {
    Length period = grid.cumulative() ? grid.size() : grid.step();
    if (period.months() > 0) {
      return settings.requireZone(position, "a window of months");
    }
    long periodMs = period.millis();
    ZoneId zone =
        periodMs % Timestamps.DAY_MS == 0
            ? settings.requireZone(position, "a window of days")
            : settings.zone();
    if (zone == null || (periodMs == Timestamps.DAY_MS && period.equals(grid.size()))) {
      return zone;
    }
    List<ZoneOffset> offsets =
        WINTER_AND_SUMMER.stream().map(zone.getRules()::getOffset).distinct().toList();
    List<Long> shiftsMs =
        offsets.stream()
            .map(it -> Math.floorMod(it.getTotalSeconds() * 1_000L, periodMs))
            .distinct()
            .toList();
    if (shiftsMs.equals(List.of(0L))) {
      return null;
    }
    return shiftsMs.size() < offsets.size() ? offsets.get(0) : zone;
  }
}
