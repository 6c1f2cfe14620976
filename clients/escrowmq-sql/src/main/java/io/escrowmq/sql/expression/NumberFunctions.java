package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import java.math.BigDecimal;
import java.math.RoundingMode;
import java.util.Map;
import java.util.function.BinaryOperator;
import java.util.function.DoubleBinaryOperator;
import java.util.function.DoubleUnaryOperator;
import java.util.function.LongBinaryOperator;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlOperatorBinding;
import org.apache.calcite.sql.type.ReturnTypes;

/** Arithmetic. Overflow and division by zero are errors. */
final class NumberFunctions {
  private NumberFunctions() {}

  static void register(FunctionRegistry functions) {
    functions.implement("+", NumberFunctions::plus);
    functions.implement("-", NumberFunctions::minus);
    functions.implement("*", NumberFunctions::times);
    functions.implement("/", NumberFunctions::divide);
    functions.implement("%", NumberFunctions::remainder);
    functions.implement("MOD", NumberFunctions::remainder);
    functions.implement("FLOOR", call -> floorOrCeil(call, RoundingMode.FLOOR));
    functions.implement("CEIL", call -> floorOrCeil(call, RoundingMode.CEILING));
    registerNamedFunctions(functions);
  }

  private static void registerNamedFunctions(FunctionRegistry functions) {
    functions.define("ABS", "NUMBER", ReturnTypes.ARG0, call -> viaDecimal(call, BigDecimal::abs));
    functions.define(
        "SIGN",
        "NUMBER",
        SqlTypes.INT,
        call -> call.unary(it -> (long) SqlValues.toDecimal(it).signum()));
    functions.define(
        "ROUND",
        "NUMBER, INTEGER?",
        NumberFunctions::roundedType,
        call -> round(call, RoundingMode.HALF_UP));
    functions.define(
        "TRUNCATE",
        "NUMBER, INTEGER?",
        NumberFunctions::roundedType,
        call -> round(call, RoundingMode.DOWN));
    // StrictMath ensures the same result if an event is processed again on another machine.
    Map.<String, DoubleUnaryOperator>of(
            "SQRT",
            StrictMath::sqrt,
            "EXP",
            StrictMath::exp,
            "LN",
            StrictMath::log,
            "LOG10",
            StrictMath::log10,
            "SIN",
            StrictMath::sin,
            "COS",
            StrictMath::cos,
            "TAN",
            StrictMath::tan,
            "ASIN",
            StrictMath::asin,
            "ACOS",
            StrictMath::acos,
            "RADIANS",
            StrictMath::toRadians)
        .forEach((name, function) ->
            functions.define(
                name,
                "NUMBER",
                SqlTypes.DOUBLE,
                call ->
                    call.unary((Number it) ->
                        SqlValues.finite(function.applyAsDouble(it.doubleValue())))));
    functions.define(
        "POWER", "NUMBER, NUMBER", SqlTypes.DOUBLE, call -> floating(call, StrictMath::pow));
    functions.define(
        "ATAN2", "NUMBER, NUMBER", SqlTypes.DOUBLE, call -> floating(call, StrictMath::atan2));
  }

  /**
   * Implements FLOOR and CEIL. With two operands, the call rounds a time to a unit, as in {@code
   * FLOOR(ts TO DAY)}.
   */
  private static Expression floorOrCeil(BoundCall call, RoundingMode mode) {
    return call.size() == 2
        ? TimeFunctions.truncate(call, mode == RoundingMode.CEILING)
        : viaDecimal(call, it -> it.setScale(0, mode));
  }

  private static Expression plus(BoundCall call) {
    if (call.size() == 1) {
      return call.operand(0);
    }
    return ValueKind.of(call.resultType()).isTime()
        ? TimeFunctions.addInterval(call, 1)
        : arithmetic(call, Math::addExact, BigDecimal::add, Double::sum);
  }

  private static Expression minus(BoundCall call) {
    if (call.size() == 1) {
      return call.kind(0).isInterval()
          ? call.unary((Long it) -> Math.negateExact(it))
          : viaDecimal(call, BigDecimal::negate);
    }
    return ValueKind.of(call.resultType()).isTime()
        ? TimeFunctions.addInterval(call, -1)
        : arithmetic(call, Math::subtractExact, BigDecimal::subtract, (a, b) -> a - b);
  }

  private static Expression times(BoundCall call) {
    if (ValueKind.of(call.resultType()) == ValueKind.DECIMAL
        && call.type(0).getScale() + call.type(1).getScale() > SqlTypes.MAX_PRECISION) {
      throw call.refuse("the product would have more than 38 decimal places; ROUND a factor first");
    }
    return arithmetic(call, Math::multiplyExact, BigDecimal::multiply, (a, b) -> a * b);
  }

  private static Expression divide(BoundCall call) {
    int scale = call.resultType().getScale();
    return arithmetic(
        call,
        (a, b) -> b == -1 ? Math.negateExact(a) : a / divisor(b, b == 0),
        (a, b) -> a.divide(divisor(b, b.signum() == 0), scale, RoundingMode.HALF_UP),
        (a, b) -> a / divisor(b, b == 0));
  }

  private static Expression remainder(BoundCall call) {
    return arithmetic(
        call,
        (a, b) -> a % divisor(b, b == 0),
        (a, b) -> a.remainder(divisor(b, b.signum() == 0)),
        (a, b) -> a % divisor(b, b == 0));
  }

  private static <T> T divisor(T value, boolean isZero) {
    if (isZero) {
      throw new ArithmeticException(
          "division by zero; to get NULL instead, divide by NULLIF(divisor, 0)");
    }
    return value;
  }

  private static Expression arithmetic(
      BoundCall call,
      LongBinaryOperator integers,
      BinaryOperator<BigDecimal> decimals,
      DoubleBinaryOperator doubles) {
    RelDataType type = call.resultType();
    return switch (ValueKind.of(type)) {
      case DECIMAL ->
          call.binary((a, b) ->
              SqlValues.exact(
                  decimals.apply(SqlValues.toDecimal(a), SqlValues.toDecimal(b)), type));
      case DOUBLE -> floating(call, doubles);
      default -> {
        if (!IntStream.range(0, call.size())
            .mapToObj(call::kind)
            .allMatch(it -> it == ValueKind.INTEGER || it == ValueKind.NULL || it.isInterval())) {
          throw call.refuseTypes();
        }
        yield call.binary((Long a, Long b) -> SqlValues.integer(integers.applyAsLong(a, b), type));
      }
    };
  }

  private static Expression floating(BoundCall call, DoubleBinaryOperator function) {
    return call.binary((Number a, Number b) ->
        SqlValues.finite(function.applyAsDouble(a.doubleValue(), b.doubleValue())));
  }

  private static Expression viaDecimal(BoundCall call, UnaryOperator<BigDecimal> function) {
    RelDataType type = call.resultType();
    if (!call.kind(0).isNumber()) {
      throw call.refuseTypes();
    }
    return call.unary(value -> {
      BigDecimal result = function.apply(SqlValues.toDecimal(value));
      return value instanceof Double
          ? SqlValues.finite(result.doubleValue())
          : SqlValues.exact(result, type);
    });
  }

  private static RelDataType roundedType(SqlOperatorBinding binding) {
    RelDataType type = binding.getOperandType(0);
    BigDecimal places =
        binding.getOperandCount() == 2 && binding.isOperandLiteral(1, false)
            ? binding.getOperandLiteralValue(1, BigDecimal.class)
            : null;
    int scale = Math.min(type.getScale(), places == null ? 0 : Math.max(0, places.intValue()));
    return ValueKind.of(type) == ValueKind.DECIMAL
        ? SqlTypes.decimal(type.getPrecision() - type.getScale() + 1 + scale, scale)
        : type;
  }

  private static Expression round(BoundCall call, RoundingMode mode) {
    long places = call.size() == 2 ? Long.parseLong(call.constant(1)) : 0;
    if (places < -SqlTypes.MAX_PRECISION || places > SqlTypes.MAX_PRECISION) {
      throw call.refuse("the number of decimal places must be from -38 to 38");
    }
    return viaDecimal(call, it -> it.setScale((int) places, mode));
  }
}
