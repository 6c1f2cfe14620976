package io.escrowmq.sql.pattern;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.AggregateFunction;
import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/** Updates and reads the accumulators of a partial match, one for each {@code PatternTerm}. */
final class TermEvaluator {
  private final List<PatternTerm> terms;
  private final List<Expression> arguments;
  private final Map<Integer, AggregateFunction> aggregates = new HashMap<>();

  TermEvaluator(List<PatternTerm> terms, List<Expression> arguments, ScriptPosition position) {
    this.terms = terms;
    this.arguments = arguments;
    for (int i = 0; i < terms.size(); i++) {
      PatternTerm term = terms.get(i);
      switch (term.kind()) {
        case COUNT, SUM, AVG, MIN, MAX ->
            aggregates.put(
                i,
                AggregateFunction.of(
                    SqlKind.valueOf(term.kind().name()), false, term.type(), position));
        case CURRENT, MATCH_TIME, FIRST, LAST -> {}
      }
    }
  }

  /**
   * Assigns the current row to a variable, and returns the accumulators with the terms from {@code
   * from} to {@code to} (exclusive) updated.
   *
   * @param recent the current row, followed by the rows before it
   */
  Row add(Row accumulators, int variable, List<Row> recent, int from, int to) {
    @Nullable Object[] updated = accumulators.toArray();
    for (int i = from; i < to; i++) {
      PatternTerm term = terms.get(i);
      if (term.hasState() && covers(term, variable)) {
        updated[i] =
            switch (term.kind()) {
              case FIRST, LAST ->
                  navigate(term, updated[i] instanceof Row kept ? kept : Row.of(), recent);
              default ->
                  requireNonNull(aggregates.get(i)).add(updated[i], argument(term, recent), 0L);
            };
      }
    }
    return Row.of(updated);
  }

  private static boolean covers(PatternTerm term, int variable) {
    return term.variable() == variable || term.variable() == PatternTerm.ANY_VARIABLE;
  }

  /**
   * Updates the values that FIRST or LAST keeps. FIRST keeps the oldest values, oldest first, and
   * LAST the newest values, newest first. In both cases, the function's offset is the index of its
   * result.
   */
  private Row navigate(PatternTerm term, Row kept, List<Row> recent) {
    if (term.kind() == PatternTerm.Kind.FIRST) {
      return kept.size() > term.offset() ? kept : kept.concat(Row.of(argument(term, recent)));
    }
    return Row.of(argument(term, recent))
        .concat(Row.copyOf(kept.asList().subList(0, Math.min(kept.size(), term.offset()))));
  }

  private @Nullable Object argument(PatternTerm term, List<Row> recent) {
    return term.lag() < recent.size()
        ? arguments.get(term.argument()).evaluate(recent.get(term.lag()))
        : null;
  }

  /**
   * Returns the values of the first {@code count} terms, for a DEFINE condition or for MEASURES.
   * {@code variable} is the variable whose condition is being tested on the current row.
   */
  Row values(Row accumulators, int count, int variable, List<Row> recent, long timeMs) {
    @Nullable Object[] values = new Object[count];
    for (int i = 0; i < count; i++) {
      PatternTerm term = terms.get(i);
      values[i] =
          switch (term.kind()) {
            case CURRENT -> covers(term, variable) ? argument(term, recent) : null;
            case MATCH_TIME -> timeMs;
            case FIRST, LAST ->
                accumulators.get(i) instanceof Row kept && kept.size() > term.offset()
                    ? kept.get(term.offset())
                    : null;
            case COUNT, SUM, AVG, MIN, MAX ->
                requireNonNull(aggregates.get(i)).result(accumulators.get(i));
          };
    }
    return Row.of(values);
  }
}
