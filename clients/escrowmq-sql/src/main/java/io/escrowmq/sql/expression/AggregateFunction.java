package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ScriptPosition;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlKind;
import org.jspecify.annotations.Nullable;

/**
 * An SQL aggregate function, such as SUM. It ignores NULL values. Accumulators are immutable values
 * that {@link RowFormat} can store ({@code docs/internals/formats/sql.md}); null is the empty
 * accumulator.
 */
public final class AggregateFunction {
  public static final int MAX_DISTINCT_VALUES = 1_000;

  /** The aggregates that order their values by event time. */
  public static final Set<SqlKind> TIME_ORDERED =
      Set.of(SqlKind.FIRST_VALUE, SqlKind.LAST_VALUE, SqlKind.LISTAGG);

  /** Orders the accumulators that begin with an event time. */
  static final Comparator<Row> BY_TIME =
      Comparator.comparing(it -> requireNonNull(it.get(0)), SqlValues::compare);

  private static final Set<SqlKind> SUMMING = Set.of(SqlKind.COUNT, SqlKind.SUM, SqlKind.AVG);
  private static final Set<SqlKind> SELECTING =
      Set.of(SqlKind.MIN, SqlKind.MAX, SqlKind.FIRST_VALUE, SqlKind.LAST_VALUE);

  private final SqlKind kind;
  private final boolean distinct;
  private final RelDataType type;
  private final ScriptPosition position;

  private AggregateFunction(
      SqlKind kind, boolean distinct, RelDataType type, ScriptPosition position) {
    this.kind = kind;
    this.distinct = distinct;
    this.type = type;
    this.position = position;
  }

  /** Throws {@link IllegalArgumentException} if the aggregate is not supported. */
  public static AggregateFunction of(
      SqlKind kind, boolean distinct, RelDataType resultType, ScriptPosition position) {
    if (!SUMMING.contains(kind)
        && !SELECTING.contains(kind)
        && !VarianceAccumulator.KINDS.contains(kind)
        && kind != SqlKind.LISTAGG) {
      throw new IllegalArgumentException(
          "the aggregate "
              + kind
              + " is not supported; docs/reference/sql-reference.md lists the aggregates");
    }
    if (distinct && kind == SqlKind.LAST_VALUE) {
      throw new IllegalArgumentException("LAST_VALUE does not support DISTINCT; remove DISTINCT");
    }
    return new AggregateFunction(kind, distinct && !SELECTING.contains(kind), resultType, position);
  }

  /** Whether the result is the same for any order of the values. */
  public boolean isCommutative() {
    return !usesTime() && !distinct && ValueKind.of(type) != ValueKind.DOUBLE;
  }

  public boolean usesTime() {
    return TIME_ORDERED.contains(kind);
  }

  /**
   * Whether the accumulator is the list of distinct values. LISTAGG removes duplicates itself,
   * because it needs their times.
   */
  private boolean collectsValues() {
    return distinct && kind != SqlKind.LISTAGG;
  }

  /** Adds a value, whose event time is a {@linkplain ValueKind#TIMESTAMP TIMESTAMP value}. */
  public @Nullable Object add(@Nullable Object state, @Nullable Object value, Object time) {
    // Reject a value that is too large for the average's type now, so that the input row fails. The
    // overflow would otherwise occur when the window closes, where no row can be skipped or made a
    // dead letter.
    if (kind == SqlKind.AVG
        && value instanceof BigDecimal number
        && number.precision() - number.scale() > type.getPrecision() - type.getScale()) {
      throw overflow();
    }
    return value == null
        ? state
        : merge(state, collectsValues() ? List.of(value) : single(value, time));
  }

  private Object single(Object value, Object time) {
    return switch (kind) {
      case COUNT -> 1L;
      case AVG -> Row.of(1L, value instanceof Long integer ? BigDecimal.valueOf(integer) : value);
      case FIRST_VALUE, LAST_VALUE -> Row.of(time, value);
      case VAR_POP, VAR_SAMP, STDDEV_POP, STDDEV_SAMP -> VarianceAccumulator.of(value);
      case LISTAGG -> ListAccumulator.of(value, time, position);
      default -> value;
    };
  }

  public @Nullable Object merge(@Nullable Object earlier, @Nullable Object later) {
    if (earlier == null || later == null) {
      return earlier == null ? later : earlier;
    }
    try {
      return collectsValues() ? union((List<?>) earlier, (List<?>) later) : combine(earlier, later);
    } catch (ArithmeticException | IllegalArgumentException e) {
      throw overflow();
    }
  }

  private Object combine(Object earlier, Object later) {
    return switch (kind) {
      case MIN -> SqlValues.compare(earlier, later) <= 0 ? earlier : later;
      case MAX -> SqlValues.compare(earlier, later) >= 0 ? earlier : later;
      case FIRST_VALUE -> BY_TIME.compare((Row) earlier, (Row) later) <= 0 ? earlier : later;
      case LAST_VALUE -> BY_TIME.compare((Row) earlier, (Row) later) > 0 ? earlier : later;
      case AVG -> Row.of(head(earlier) + head(later), sum(payload(earlier), payload(later)));
      case VAR_POP, VAR_SAMP, STDDEV_POP, STDDEV_SAMP ->
          VarianceAccumulator.merge((Row) earlier, (Row) later, kind, type);
      case LISTAGG -> ListAccumulator.merge((List<?>) earlier, (List<?>) later, distinct, position);
      default -> sum(earlier, later);
    };
  }

  /** Returns the count in the accumulator of AVG. */
  private static long head(Object pair) {
    return ((Row) pair).getLong(0);
  }

  private static Object payload(Object pair) {
    return requireNonNull(((Row) pair).get(1));
  }

  private Object sum(Object left, Object right) {
    if (left instanceof Long integer) {
      return Math.addExact(integer, (Long) right);
    } else if (left instanceof Double floating) {
      return SqlValues.finite(floating + (Double) right);
    }
    BigDecimal sum = ((BigDecimal) left).add((BigDecimal) right);
    return kind == SqlKind.AVG ? sum : SqlValues.exact(sum, type);
  }

  private List<?> union(List<?> earlier, List<?> later) {
    List<Object> all = new ArrayList<>(earlier);
    later.stream().filter(it -> !earlier.contains(it)).forEach(all::add);
    if (all.size() > MAX_DISTINCT_VALUES) {
      throw new RowException(
          position
              + ": "
              + kind
              + "(DISTINCT ...) has more than "
              + MAX_DISTINCT_VALUES
              + " values in one group; apply "
              + kind
              + " to a subquery with SELECT DISTINCT");
    }
    if (kind != SqlKind.COUNT && all.size() > earlier.size()) {
      // Compute the result now, so that an overflow fails the row that causes it instead of a later
      // read.
      result(all);
    }
    return all;
  }

  public @Nullable Object result(@Nullable Object state) {
    if (state == null) {
      return kind == SqlKind.COUNT ? Long.valueOf(0) : null;
    }
    try {
      Object total =
          collectsValues()
              ? ((List<?>) state)
                  .stream().map(it -> single(it, 0L)).reduce(this::combine).orElseThrow()
              : state;
      return switch (kind) {
        case AVG -> average(payload(total), head(total));
        case FIRST_VALUE, LAST_VALUE -> payload(total);
        case VAR_POP, VAR_SAMP, STDDEV_POP, STDDEV_SAMP ->
            VarianceAccumulator.result((Row) total, kind, type);
        case LISTAGG -> ListAccumulator.result((List<?>) total);
        default -> total;
      };
    } catch (ArithmeticException | IllegalArgumentException e) {
      throw overflow();
    }
  }

  private Object average(Object sum, long count) {
    if (sum instanceof Double floating) {
      return SqlValues.finite(floating / (double) count);
    }
    return SqlValues.exact(
        ((BigDecimal) sum).divide(BigDecimal.valueOf(count), type.getScale(), RoundingMode.HALF_UP),
        type);
  }

  private RowException overflow() {
    return new RowException(
        position
            + ": "
            + kind
            + " is out of range for "
            + SqlTypes.name(type)
            + "; CAST its argument to a wider type");
  }
}
