package io.escrowmq.sql.plan;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.script.IntervalLiterals;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.apache.calcite.runtime.CalciteContextException;
import org.apache.calcite.sql.SqlBasicTypeNameSpec;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlDataTypeSpec;
import org.apache.calcite.sql.SqlDynamicParam;
import org.apache.calcite.sql.SqlFunction;
import org.apache.calcite.sql.SqlIntervalLiteral;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlNodeList;
import org.apache.calcite.sql.SqlTimestampLiteral;
import org.apache.calcite.sql.SqlUnknownLiteral;
import org.apache.calcite.sql.SqlWindow;
import org.apache.calcite.sql.fun.SqlJsonValueFunction;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.util.SqlShuttle;
import org.apache.calcite.util.TimestampString;

/**
 * Refuses unsupported and oversized expressions before Calcite validates them, and rewrites IN
 * lists, TIMESTAMP literals, TIMESTAMPDIFF and JSON_VALUE.
 */
final class ExpressionRewriter extends SqlShuttle {
  private static final int MAX_DEPTH = 128;
  private static final int MAX_CALLS = 10_000;

  private final FunctionRegistry functions;
  private int depth;
  private int calls;

  ExpressionRewriter(FunctionRegistry functions) {
    this.functions = functions;
  }

  SqlNode rewrite(SqlNode node) {
    return requireNonNull(node.accept(this));
  }

  @Override
  public SqlNode visit(SqlCall call) {
    depth++;
    calls++;
    if (depth > MAX_DEPTH || calls > MAX_CALLS) {
      throw ScriptPosition.of(call)
          .refuse(
              "the expression is too large or too deep; use IN for a list of values, or compute parts in a view");
    }
    check(call);
    if (call.getKind() == SqlKind.BETWEEN) {
      // BETWEEN is converted to two comparisons that both contain the first operand, so that
      // operand counts twice toward the size limit.
      rewrite(call.operand(0));
    }
    SqlCall rewritten = (SqlCall) requireNonNull(super.visit(call));
    depth--;
    return switch (call.getKind()) {
      case IN, NOT_IN -> inList(rewritten);
      case TIMESTAMP_DIFF -> timestampDiff(rewritten);
      default ->
          call.getOperator() instanceof SqlJsonValueFunction
              ? JsonValueRewriter.rewrite(rewritten)
              : rewritten;
    };
  }

  @Override
  public SqlNode visit(SqlLiteral literal) {
    if (literal instanceof SqlIntervalLiteral interval) {
      IntervalLiterals.requireWholeMillis(interval);
    }
    return literal instanceof SqlUnknownLiteral typed && typed.tag.equals("TIMESTAMP")
        ? timestamp(typed)
        : literal;
  }

  /**
   * Gives a literal the precision of {@link FunctionRegistry#timeType}, instead of the number of
   * its digits.
   */
  private SqlNode timestamp(SqlUnknownLiteral literal) {
    try {
      SqlTimestampLiteral time = (SqlTimestampLiteral) literal.resolve(SqlTypeName.TIMESTAMP);
      return SqlLiteral.createTimestamp(
          SqlTypeName.TIMESTAMP,
          time.getValueAs(TimestampString.class),
          functions.timeType(time.getPrec()).getPrecision(),
          literal.getParserPosition());
    } catch (CalciteContextException | IllegalArgumentException e) {
      throw ValidationErrors.explain(e, Map.of()).orAt(ScriptPosition.of(literal));
    }
  }

  @Override
  public SqlNode visit(SqlDynamicParam parameter) {
    throw ScriptPosition.of(parameter)
        .refuse("a script has no parameters; write the value in place of the ?");
  }

  @Override
  public SqlNode visit(SqlDataTypeSpec type) {
    String name = type.getTypeName().toString().toUpperCase(Locale.ROOT);
    int precision =
        type.getTypeNameSpec() instanceof SqlBasicTypeNameSpec basic ? basic.getPrecision() : -1;
    boolean supported =
        switch (name) {
          case "STRING",
              "BYTES",
              "VARCHAR",
              "BOOLEAN",
              "TINYINT",
              "SMALLINT",
              "INTEGER",
              "BIGINT",
              "DOUBLE",
              "FLOAT",
              "REAL",
              "DATE",
              "ROW",
              "ARRAY" ->
              true;
          case "DECIMAL" ->
              type.getTypeNameSpec() instanceof SqlBasicTypeNameSpec basic
                  && precision >= Math.max(1, basic.getScale())
                  && precision <= SqlTypes.MAX_PRECISION;
          case "TIMESTAMP" -> precision <= SqlTypes.MAX_TIME_PRECISION;
          case "CHAR" -> precision > 0 && precision <= SqlValues.MAX_TEXT_LENGTH;
          default -> false;
        };
    if (!supported) {
      throw ScriptPosition.of(type)
          .refuse(
              "this type is not supported; use STRING, CHAR(n), BOOLEAN, INT, BIGINT, DECIMAL(p,s) with up to 38 digits, DOUBLE, TIMESTAMP(p) with up to 9, DATE or BYTES");
    }
    return type;
  }

  private void check(SqlCall call) {
    ScriptPosition position = ScriptPosition.of(call);
    String name = call.getOperator().getName().toUpperCase(Locale.ROOT);
    if (call.isA(SqlKind.QUERY)) {
      throw position.refuse("a subquery in an expression is not supported; use a join");
    } else if (call.getOperator() instanceof SqlFunction && !functions.isKnown(name)) {
      throw FunctionRegistry.refuseUnknown(name, position);
    }
    switch (call.getKind()) {
      case ROLLUP, CUBE, GROUPING_SETS ->
          throw position.refuse(name + " is not supported; write one INSERT for each grouping");
      case SOME,
          ALL,
          WITHIN_GROUP,
          WITHIN_DISTINCT,
          ARGUMENT_ASSIGNMENT,
          LAMBDA,
          DEFAULT,
          RESPECT_NULLS ->
          throw FunctionRegistry.refuseUnknown(name, position);
      case WINDOW -> {
        // A window that extends a named window is refused, because Calcite can lose its frame.
        if (((SqlWindow) call).getRefName() != null) {
          throw position.refuse(
              "a window cannot extend another window; write OVER w without parentheses, or repeat its PARTITION BY and ORDER BY");
        }
      }
      case CAST -> {
        if (call.operandCount() > 2) {
          throw position.refuse("CAST has no FORMAT; use DATE_FORMAT or TO_TIMESTAMP");
        }
      }
      default -> {}
    }
  }

  private static SqlNode inList(SqlCall call) {
    List<SqlNode> operands = new ArrayList<>(call.<SqlNodeList>operand(1));
    operands.add(0, call.operand(0));
    SqlNode in = FunctionRegistry.IN_LIST.createCall(call.getParserPosition(), operands);
    return call.getKind() == SqlKind.IN
        ? in
        : SqlStdOperatorTable.NOT.createCall(call.getParserPosition(), in);
  }

  private static SqlNode timestampDiff(SqlCall call) {
    SqlNode unit =
        SqlLiteral.createCharString(
            CallConverter.unitName(call.operand(0)), call.getParserPosition());
    return FunctionRegistry.TIMESTAMP_DIFF.createCall(
        call.getParserPosition(), unit, call.operand(1), call.operand(2));
  }
}
