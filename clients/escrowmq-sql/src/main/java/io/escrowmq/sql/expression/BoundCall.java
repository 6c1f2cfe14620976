package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import java.time.ZoneId;
import java.util.List;
import java.util.function.Function;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexLiteral;
import org.jspecify.annotations.Nullable;

/**
 * A function call whose operands have been validated and compiled. When a script is compiled, the
 * function's implementation builds an {@link Expression} from this object.
 */
final class BoundCall {
  private final RexCall call;
  private final ScriptSettings settings;
  private final FunctionRegistry functions;
  private final List<Expression> operands;

  /** A function of one value that is not NULL. */
  interface Unary<A> {
    @Nullable Object apply(A value);
  }

  /** A function of two values that are not NULL. */
  interface Binary<A, B> {
    @Nullable Object apply(A left, B right);
  }

  /** The values of all operands, none of which is NULL. */
  record Arguments(Row values) {
    String text(int index) {
      return (String) requireNonNull(values.get(index));
    }

    long integer(int index) {
      return values.getLong(index);
    }

    boolean has(int index) {
      return index < values.size();
    }
  }

  BoundCall(RexCall call, ExpressionCompiler compiler) {
    this.call = call;
    this.settings = compiler.settings();
    this.functions = compiler.functions();
    this.operands = call.getOperands().stream().map(compiler::compile).toList();
  }

  String name() {
    return call.getOperator().getName();
  }

  int size() {
    return operands.size();
  }

  RelDataType resultType() {
    return call.getType();
  }

  RelDataType type(int index) {
    return call.getOperands().get(index).getType();
  }

  ValueKind kind(int index) {
    return ValueKind.of(type(index));
  }

  Expression operand(int index) {
    return operands.get(index);
  }

  List<Expression> operands() {
    return operands;
  }

  /**
   * Returns an expression that converts an operand to the given type. Throws if the conversion
   * needs an explicit CAST.
   */
  Expression operandAs(int index, RelDataType type) {
    return TypeConverter.assign(operand(index), type(index), type);
  }

  List<Expression> operandsAs(RelDataType type) {
    return IntStream.range(0, size()).mapToObj(i -> operandAs(i, type)).toList();
  }

  boolean isConstant(int index) {
    return call.getOperands().get(index) instanceof RexLiteral literal && !literal.isNull();
  }

  String constant(int index) {
    if (!isConstant(index)) {
      throw refuse("argument " + (index + 1) + " of " + name() + " must be a constant");
    }
    return String.valueOf(operand(index).evaluate(Row.of()));
  }

  ZoneId zone() {
    return settings.requireZone(
        ScriptPosition.of(call), "this " + (name().length() > 2 ? name() : "operation"));
  }

  RelDataType finestTimeType() {
    return functions.timeType(SqlTypes.MAX_TIME_PRECISION);
  }

  ScalarText scalarText() {
    return new ScalarText(settings.zone(), 0);
  }

  void addDefect(String reason) {
    settings.defects().add(ScriptPosition.of(call), reason);
  }

  void addWarning(String reason) {
    settings.defects().addWarning(ScriptPosition.of(call), reason);
  }

  InvalidScriptException refuse(String reason) {
    return ScriptPosition.of(call).refuse(reason);
  }

  InvalidScriptException refuseTypes() {
    return refuse(
        name()
            + " cannot be applied to "
            + call.getOperands().stream()
                .map(it -> SqlTypes.name(it.getType()))
                .collect(joining(" and "))
            + "; convert a value with CAST");
  }

  <A> Expression unary(Unary<A> function) {
    return map(operand(0), function);
  }

  <A, B> Expression binary(Binary<A, B> function) {
    return combine(operand(0), operand(1), function);
  }

  /** Returns an expression that is NULL if any operand is NULL. */
  Expression strict(Unary<Arguments> function) {
    Function<Row, Row> all = ExpressionCompiler.rowOf(operands);
    return row -> {
      Row values = all.apply(row);
      return values.asList().contains(null) ? null : function.apply(new Arguments(values));
    };
  }

  @SuppressWarnings("unchecked") // validation has checked the operand's type
  static <A> Expression map(Expression operand, Unary<A> function) {
    return row -> {
      Object value = operand.evaluate(row);
      return value == null ? null : function.apply((A) value);
    };
  }

  @SuppressWarnings("unchecked") // validation has checked the operands' types
  static <A, B> Expression combine(Expression first, Expression second, Binary<A, B> function) {
    return row -> {
      Object left = first.evaluate(row);
      Object right = second.evaluate(row);
      return left == null || right == null ? null : function.apply((A) left, (B) right);
    };
  }
}
