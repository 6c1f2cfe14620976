package io.escrowmq.sql.plan;

import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.script.IntervalLiterals;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import java.time.Instant;
import java.time.ZoneId;
import java.time.ZoneOffset;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;

/**
 * Plans one call of a window table function. Calcite's own TUMBLE, HOP and SESSION are not used,
 * because they lack {@code window_time} and Flink's form of SESSION.
 */
final class WindowCallPlanner {
  private static final int MAX_OVERLAPPING = 500;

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
      throw usage();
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
    List<String> parameters =
        switch (name) {
          case "TUMBLE" -> List.of("DATA", "TIMECOL", "SIZE");
          case "HOP" -> List.of("DATA", "TIMECOL", "SLIDE", "SIZE");
          case "SESSION" -> List.of("DATA", "TIMECOL", "GAP");
          default ->
              throw position.refuse(
                  "the table function " + name + " is not supported; use TUMBLE, HOP or SESSION");
        };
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
        .map(it -> Optional.ofNullable(named.get(it)).orElseThrow(this::usage))
        .toList();
  }

  private InvalidScriptException usage() {
    return position.refuse(
        "wrong arguments for "
            + name
            + "; write "
            + switch (name) {
              case "HOP" -> "HOP(TABLE t, DESCRIPTOR(ts), slide, size)";
              case "SESSION" -> "SESSION(TABLE t PARTITION BY k, DESCRIPTOR(ts), gap)";
              default -> "TUMBLE(TABLE t, DESCRIPTOR(ts), size)";
            });
  }

  private WindowSpec spec(List<SqlNode> arguments) {
    WindowSpec.Kind kind = WindowSpec.Kind.valueOf(name);
    long slideMs = IntervalLiterals.millis(arguments.get(2), 1);
    long sizeMs = IntervalLiterals.millis(arguments.get(arguments.size() - 1), 1);
    if (slideMs > sizeMs || sizeMs > MAX_OVERLAPPING * slideMs) {
      throw position.refuse(
          "HOP takes the slide and then the size, which must be 1 to "
              + MAX_OVERLAPPING
              + " times the slide");
    }
    if (kind != WindowSpec.Kind.SESSION) {
      ZoneId zone =
          slideMs % Timestamps.DAY_MS == 0
              ? settings.requireZone(position, "a window of days")
              : Objects.requireNonNullElse(settings.zone(), ZoneOffset.UTC);
      if (slideMs == Timestamps.DAY_MS && sizeMs == slideMs) {
        return new WindowSpec(WindowSpec.Kind.DAYS, sizeMs, slideMs, zone, false);
      }
      if (WINTER_AND_SUMMER.stream()
          .anyMatch(
              it -> zone.getRules().getOffset(it).getTotalSeconds() * 1_000L % slideMs != 0)) {
        throw position.refuse(
            "these windows are aligned to UTC, and would not begin at the same clock times in "
                + zone
                + "; use a TUMBLE of one day, a length that divides the zone's offset, or the zone 'UTC'");
      }
    }
    return new WindowSpec(kind, sizeMs, slideMs, ZoneOffset.UTC, false);
  }
}
