package io.escrowmq.sql.plan;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexBuilder;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlDataTypeSpec;
import org.apache.calcite.sql.SqlIntervalQualifier;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.SqlUtil;
import org.apache.calcite.sql.fun.SqlBetweenOperator;
import org.apache.calcite.sql.fun.SqlCase;
import org.apache.calcite.sql.fun.SqlLikeOperator;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql2rel.SqlRexContext;
import org.apache.calcite.sql2rel.SqlRexConvertlet;
import org.apache.calcite.sql2rel.SqlRexConvertletTable;
import org.apache.calcite.sql2rel.StandardConvertletTable;
import org.jspecify.annotations.Nullable;

/**
 * Converts each parsed call to a {@code RexCall} with the same operator. Calcite's default
 * conversions are not used for most calls, because they rewrite functions to other expressions and
 * evaluate casts of constants.
 */
final class CallConverter implements SqlRexConvertletTable {
  @Override
  public @Nullable SqlRexConvertlet get(SqlCall call) {
    return switch (call.getKind()) {
      case AS, DOT, LITERAL_CHAIN, COUNT, ROW_NUMBER, LAG, PRECEDING, FOLLOWING ->
          StandardConvertletTable.INSTANCE.get(call);
      case CAST, SAFE_CAST ->
          (context, it) -> convert(context, it, it.getOperandList().subList(0, 1));
      case CASE -> (context, it) -> convert(context, it, branches((SqlCase) it));
      case BETWEEN -> CallConverter::between;
      case LIKE, SIMILAR, RLIKE -> CallConverter::like;
      default -> (context, it) -> convert(context, it, it.getOperandList());
    };
  }

  private static RexNode convert(SqlRexContext context, SqlCall call, List<SqlNode> parsed) {
    RexBuilder builder = context.getRexBuilder();
    List<RexNode> operands = parsed.stream().map(it -> operand(context, it)).toList();
    RelDataType type = context.getValidator().getValidatedNodeTypeIfKnown(call);
    if (type == null) {
      type =
          call.operandCount() == 2 && call.operand(1) instanceof SqlDataTypeSpec target
              ? target.deriveType(context.getValidator(), true)
              : builder.deriveReturnType(call.getOperator(), operands);
    }
    return builder.makeCall(call.getParserPosition(), type, call.getOperator(), operands);
  }

  private static RexNode operand(SqlRexContext context, SqlNode node) {
    if (node instanceof SqlIntervalQualifier unit) {
      return context.getRexBuilder().makeLiteral(unitName(unit));
    }
    return SqlUtil.isNullLiteral(node, false)
        ? context.getRexBuilder().makeNullLiteral(SqlTypes.of(SqlTypeName.NULL))
        : context.convertExpression(node);
  }

  static String unitName(SqlIntervalQualifier unit) {
    return Objects.requireNonNullElse(unit.timeFrameName, unit.timeUnitRange.name())
        .toUpperCase(Locale.ROOT);
  }

  private static List<SqlNode> branches(SqlCase call) {
    List<SqlNode> branches = new ArrayList<>();
    for (int i = 0; i < call.getWhenOperands().size(); i++) {
      branches.add(call.getWhenOperands().get(i));
      branches.add(call.getThenOperands().get(i));
    }
    branches.add(requireNonNull(call.getElseOperand()));
    return branches;
  }

  private static RexNode like(SqlRexContext context, SqlCall call) {
    if (call.getOperator() instanceof SqlLikeOperator operator && operator.isNegated()) {
      SqlCall positive = operator.not().createCall(call.getParserPosition(), call.getOperandList());
      return context
          .getRexBuilder()
          .makeCall(call.getParserPosition(), SqlStdOperatorTable.NOT, like(context, positive));
    }
    return convert(context, call, call.getOperandList());
  }

  private static RexNode between(SqlRexContext context, SqlCall call) {
    SqlBetweenOperator operator = (SqlBetweenOperator) call.getOperator();
    if (operator.flag == SqlBetweenOperator.Flag.SYMMETRIC) {
      throw ScriptPosition.of(call)
          .refuse("BETWEEN SYMMETRIC is not supported; use LEAST and GREATEST for the bounds");
    }
    RexBuilder builder = context.getRexBuilder();
    SqlParserPos position = call.getParserPosition();
    RexNode value = operand(context, call.operand(0));
    RexNode within =
        builder.makeCall(
            position,
            SqlStdOperatorTable.AND,
            builder.makeCall(
                position,
                SqlStdOperatorTable.GREATER_THAN_OR_EQUAL,
                value,
                operand(context, call.operand(1))),
            builder.makeCall(
                position,
                SqlStdOperatorTable.LESS_THAN_OR_EQUAL,
                value,
                operand(context, call.operand(2))));
    return operator.isNegated()
        ? builder.makeCall(position, SqlStdOperatorTable.NOT, within)
        : within;
  }
}
