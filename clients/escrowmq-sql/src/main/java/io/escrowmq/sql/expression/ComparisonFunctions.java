package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.type.ReturnTypes;
import org.jspecify.annotations.Nullable;

/**
 * Comparisons. Numbers of different types compare by value; a string constant that is compared with
 * a TIMESTAMP or DATE is parsed as that type.
 */
final class ComparisonFunctions {
  private ComparisonFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("=", call -> compare(call, order -> order == 0));
    functions.implement("<>", call -> compare(call, order -> order != 0));
    functions.implement("<", call -> compare(call, order -> order < 0));
    functions.implement("<=", call -> compare(call, order -> order <= 0));
    functions.implement(">", call -> compare(call, order -> order > 0));
    functions.implement(">=", call -> compare(call, order -> order >= 0));
    functions.implement("IS DISTINCT FROM", ComparisonFunctions::isDistinct);
    functions.implement("IS NOT DISTINCT FROM", call -> LogicFunctions.not(isDistinct(call)));
    functions.implement(FunctionRegistry.IN_LIST.getName(), ComparisonFunctions::in);
    functions.define("NULLIF", "ANY, ANY", ReturnTypes.ARG0, ComparisonFunctions::nullIf);
    functions.define(
        "GREATEST",
        "ANY...",
        ReturnTypes.LEAST_RESTRICTIVE,
        call -> extreme(call, BinaryOperator.maxBy(SqlValues::compare)));
    functions.define(
        "LEAST",
        "ANY...",
        ReturnTypes.LEAST_RESTRICTIVE,
        call -> extreme(call, BinaryOperator.minBy(SqlValues::compare)));
  }

  private static Expression compare(BoundCall call, IntPredicate test) {
    Comparator<Object> order = order(call, 0, 1);
    return call.binary((left, right) -> test.test(order.compare(left, right)));
  }

  private static Comparator<Object> order(BoundCall call, int first, int second) {
    Set<ValueKind> kinds = EnumSet.of(call.kind(first), call.kind(second));
    kinds.remove(ValueKind.NULL);
    if (kinds.stream().anyMatch(ValueKind::isNested)) {
      throw call.refuse("ARRAY, MAP and ROW values cannot be compared; compare their elements");
    } else if (kinds.size() <= 1) {
      return SqlValues::compare;
    } else if (kinds.stream().allMatch(ValueKind::isNumber)) {
      return kinds.contains(ValueKind.DOUBLE)
          ? Comparator.comparingDouble(it -> ((Number) it).doubleValue())
          : Comparator.comparing(SqlValues::toDecimal);
    } else if (isTimeAndText(call, first, second)) {
      RelDataType type = call.kind(first) == ValueKind.DATE ? SqlTypes.DATE : call.finestTimeType();
      Object time = call.scalarText().parse(call.constant(second), type);
      return (left, right) ->
          SqlValues.compare(
              left instanceof String ? time : left, right instanceof String ? time : right);
    } else if (isTimeAndText(call, second, first)) {
      return order(call, second, first);
    }
    throw call.refuse(
        SqlTypes.name(call.type(first))
            + " cannot be compared with "
            + SqlTypes.name(call.type(second))
            + "; convert one side with CAST");
  }

  private static boolean isTimeAndText(BoundCall call, int time, int text) {
    return call.kind(time).isTime() && call.kind(text) == ValueKind.STRING && call.isConstant(text);
  }

  private static Expression isDistinct(BoundCall call) {
    Comparator<@Nullable Object> order = Comparator.nullsFirst(order(call, 0, 1));
    return row -> order.compare(call.operand(0).evaluate(row), call.operand(1).evaluate(row)) != 0;
  }

  private static Expression nullIf(BoundCall call) {
    Comparator<@Nullable Object> order = Comparator.nullsFirst(order(call, 0, 1));
    return row -> {
      Object value = call.operand(0).evaluate(row);
      return order.compare(value, call.operand(1).evaluate(row)) == 0 ? null : value;
    };
  }

  private static Expression in(BoundCall call) {
    List<Comparator<Object>> orders =
        IntStream.range(1, call.size()).mapToObj(i -> order(call, 0, i)).toList();
    return row -> {
      Object value = call.operand(0).evaluate(row);
      boolean unknown = false;
      for (int i = 0; i < orders.size(); i++) {
        Object candidate = call.operand(i + 1).evaluate(row);
        if (value == null || candidate == null) {
          unknown = true;
        } else if (orders.get(i).compare(value, candidate) == 0) {
          return true;
        }
      }
      return unknown ? null : Boolean.valueOf(false);
    };
  }

  private static Expression extreme(BoundCall call, BinaryOperator<Object> choice) {
    if (ValueKind.of(call.resultType()).isNested()) {
      throw call.refuseTypes();
    }
    Function<Row, Row> operands = ExpressionCompiler.rowOf(call.operandsAs(call.resultType()));
    return row -> {
      List<@Nullable Object> values = operands.apply(row).asList();
      return values.contains(null)
          ? null
          : values.stream().<Object>map(Objects::requireNonNull).reduce(choice).orElseThrow();
    };
  }
}
