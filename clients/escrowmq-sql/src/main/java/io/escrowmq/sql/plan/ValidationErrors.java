package io.escrowmq.sql.plan;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.apache.calcite.runtime.CalciteContextException;

/** Turns Calcite's exceptions into errors that have a line, a column and a remedy. */
final class ValidationErrors {
  /** Parts of Calcite's messages, with their remedies. The first match applies. */
  private static final List<Map.Entry<String, String>> REMEDIES =
      List.of(
          Map.entry("is ambiguous", "put the table's name before it"),
          Map.entry("is not being grouped", "add it to GROUP BY, or use an aggregate such as MAX"),
          Map.entry("<TIMESTAMP(3)> - <TIMESTAMP(3)>", "use TIMESTAMPDIFF(SECOND, earlier, later)"),
          Map.entry("Illegal use of 'NULL'", "give it a type, as in CAST(NULL AS INT)"),
          Map.entry("Cast function cannot", "use CASE, or for times TO_TIMESTAMP_LTZ or EXTRACT"),
          Map.entry(
              "Cannot specify IGNORE NULLS", "aggregates always skip NULL, so remove the clause"),
          Map.entry("<TIMESTAMP(3)> + <", "add an interval, as in ts + n * INTERVAL '1' SECOND"),
          Map.entry(
              "OVER must be applied",
              "in place of FILTER, write SUM(CASE WHEN condition THEN x END) OVER (...)"),
          Map.entry("ROW/RANGE not allowed", "remove the frame"),
          Map.entry("Aggregate expression is illegal", "use HAVING, or aggregate in a view"),
          Map.entry(
              "Windowed aggregate expression is illegal", "use QUALIFY, or compute OVER in a view"),
          Map.entry("Numeric literal", "an exact number has at most 38 digits"),
          Map.entry("Table '", "name the table, window or subquery with AS, and use that name"),
          Map.entry("Cannot apply", "convert a value with CAST"),
          Map.entry("Type mismatch", "convert a value with CAST"),
          Map.entry("Illegal mixing", "convert a value with CAST"));

  private ValidationErrors() {}

  static InvalidScriptException explain(Throwable failure, Map<String, List<String>> columns) {
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof InvalidScriptException own) {
        return own;
      } else if (cause instanceof CalciteContextException located && located.getCause() != null) {
        String message = summary(located.getCause());
        return new ScriptPosition(located.getPosLine(), located.getPosColumn())
            .refuse(message + remedy(message, columns));
      }
    }
    // Calcite reports some unsupported queries with assertions and other internal exceptions.
    InvalidScriptException unsupported =
        ScriptPosition.UNKNOWN.refuse(
            "this query cannot be planned ("
                + summary(failure)
                + "); docs/reference/sql-reference.md lists the supported forms");
    unsupported.initCause(failure);
    return unsupported;
  }

  private static String summary(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.getClass().getSimpleName())
        .replaceFirst("(?s)(\\. Supported form|\\R).*", "")
        .replaceAll("\\b(VAR)?CHAR\\b(\\(\\d+\\))?", "STRING")
        .replaceAll("'\\$\\d+\\.", "'");
  }

  private static String remedy(String message, Map<String, List<String>> columns) {
    if (message.contains("did you mean")) {
      return " Names are case-sensitive";
    } else if (message.matches("Column .* not found.*")) {
      return columns.entrySet().stream()
          .map(it -> "; " + it.getKey() + " has " + String.join(", ", it.getValue()))
          .collect(joining());
    }
    return REMEDIES.stream()
        .filter(it -> message.replaceAll("TIMESTAMP\\(\\d", "TIMESTAMP(3").contains(it.getKey()))
        .map(it -> "; " + it.getValue())
        .findFirst()
        .orElse("; docs/reference/sql-reference.md lists the supported forms");
  }
}
