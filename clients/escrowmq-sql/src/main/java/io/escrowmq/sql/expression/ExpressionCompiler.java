package io.escrowmq.sql.expression;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.Timestamps;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.ScriptSettings;
import java.math.BigDecimal;
import java.time.DateTimeException;
import java.util.List;
import java.util.function.Function;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexLiteral;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.util.DateString;
import org.apache.calcite.util.TimestampString;
import org.jspecify.annotations.Nullable;

/**
 * Compiles Calcite's expressions. If a compiled expression fails for a row, it throws {@link
 * RowException} with the expression's line and column in the script.
 */
public final class ExpressionCompiler {
  private final FunctionRegistry functions;
  private final ScriptSettings settings;

  public ExpressionCompiler(FunctionRegistry functions, ScriptSettings settings) {
    this.functions = functions;
    this.settings = settings;
  }

  FunctionRegistry functions() {
    return functions;
  }

  ScriptSettings settings() {
    return settings;
  }

  public static boolean isProcessingTime(RexNode node) {
    return node instanceof RexCall call && call.getOperator().getName().equals("PROCTIME");
  }

  /**
   * Returns a function that evaluates the expressions for an input row, and returns their values as
   * a new row.
   */
  public static Function<Row, Row> rowOf(List<Expression> expressions) {
    Expression[] all = expressions.toArray(Expression[]::new);
    return row -> {
      @Nullable Object[] values = new Object[all.length];
      for (int i = 0; i < all.length; i++) {
        values[i] = all[i].evaluate(row);
      }
      return Row.of(values);
    };
  }

  public Expression compile(RexNode node) {
    if (node instanceof RexInputRef column) {
      int index = column.getIndex();
      return row -> row.get(index);
    } else if (node instanceof RexLiteral literal) {
      Object value = literal.isNull() ? null : value(literal);
      return row -> value;
    } else if (node instanceof RexFieldAccess access) {
      Expression parent = compile(access.getReferenceExpr());
      int index = access.getField().getIndex();
      return row -> parent.evaluate(row) instanceof Row nested ? nested.get(index) : null;
    } else if (node instanceof RexCall call) {
      return compileCall(call);
    }
    throw ScriptPosition.UNKNOWN.refuse(
        "parameters and references to an outer query are not supported; use constants or a join");
  }

  private Expression compileCall(RexCall call) {
    ScriptPosition position = ScriptPosition.of(call);
    try {
      return withLocation(
          functions
              .implementation(call.getOperator().getName(), position)
              .apply(new BoundCall(call, this)),
          position.line() > 0 ? position.toString() : call.getOperator().getName());
    } catch (InvalidScriptException e) {
      throw e.orAt(position);
    } catch (IllegalArgumentException e) {
      throw position.refuse(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Wraps an expression so that its failures are thrown as {@link RowException}s whose message
   * begins with the given location in the script.
   */
  public static Expression withLocation(Expression expression, String location) {
    return row -> {
      try {
        return expression.evaluate(row);
      } catch (IllegalArgumentException | ArithmeticException | DateTimeException e) {
        throw new RowException(location + ": " + e.getMessage());
      }
    };
  }

  private Object value(RexLiteral literal) {
    if (literal.getValue() instanceof Enum<?> symbol) {
      return symbol.name();
    }
    return requireNonNull(
        switch (ValueKind.of(literal.getType())) {
          case BOOLEAN -> literal.getValueAs(Boolean.class);
          case INTEGER, INTERVAL, MONTHS -> literal.getValueAs(Long.class);
          case DECIMAL ->
              SqlValues.exact(
                  requireNonNull(literal.getValueAs(BigDecimal.class)), literal.getType());
          case DOUBLE -> SqlValues.finite(requireNonNull(literal.getValueAs(Double.class)));
          case STRING -> literal.getValueAs(String.class);
          case BYTES -> literal.getValueAs(ByteString.class);
          case DATE -> Timestamps.parseDate(String.valueOf(literal.getValueAs(DateString.class)));
          case TIMESTAMP ->
              Timestamps.parse(
                  String.valueOf(literal.getValueAs(TimestampString.class)),
                  settings.requireZone(ScriptPosition.UNKNOWN, "a TIMESTAMP literal"),
                  literal.getType());
          default ->
              throw ScriptPosition.UNKNOWN.refuse(
                  "the type "
                      + SqlTypes.name(literal.getType())
                      + " is not supported; use TIMESTAMP(3) or STRING");
        });
  }
}
