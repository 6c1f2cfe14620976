package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.List;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlAggFunction;
import org.apache.calcite.sql.SqlCallBinding;
import org.apache.calcite.sql.SqlCharStringLiteral;
import org.apache.calcite.sql.SqlFunctionCategory;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
import org.apache.calcite.sql.SqlOperatorBinding;
import org.apache.calcite.sql.type.OperandTypes;
import org.apache.calcite.sql.type.SqlTypeUtil;
import org.apache.calcite.util.Optionality;

/**
 * Declares the aggregate functions to Calcite. The built-in SUM and AVG are not used, because their
 * result has the argument's type, and Calcite rewrites them in an OVER clause.
 */
public final class AggregateOperators {
  /** The aggregate and window functions that keep Calcite's declaration. */
  static final Set<String> STANDARD_NAMES = Set.of("COUNT", "ROW_NUMBER", "LAG");

  private static final String ORDERED = "NUMBER|STRING|TIMESTAMP|DATE|BOOLEAN";

  static final List<SqlOperator> ALL =
      List.of(
          operator(SqlKind.SUM, "NUMBER"),
          operator(SqlKind.AVG, "NUMBER"),
          operator(SqlKind.VAR_POP, "NUMBER"),
          operator(SqlKind.VAR_SAMP, "NUMBER"),
          operator(SqlKind.STDDEV_POP, "NUMBER"),
          operator(SqlKind.STDDEV_SAMP, "NUMBER"),
          operator("VARIANCE", SqlKind.VAR_SAMP, "NUMBER"),
          operator("STDDEV", SqlKind.STDDEV_SAMP, "NUMBER"),
          operator(SqlKind.LISTAGG, "STRING, STRING?"),
          operator(SqlKind.MIN, ORDERED),
          operator(SqlKind.MAX, ORDERED),
          operator(SqlKind.FIRST_VALUE, "ANY"),
          operator(SqlKind.LAST_VALUE, "ANY"));

  private AggregateOperators() {}

  private static SqlOperator operator(SqlKind kind, String parameter) {
    return operator(kind.name(), kind, parameter);
  }

  private static SqlOperator operator(String name, SqlKind kind, String parameter) {
    return new SqlAggFunction(
        name,
        null,
        kind,
        FunctionSignature.of(name, parameter)
            .checking(binding ->
                kind == SqlKind.LISTAGG
                    ? listType(binding)
                    : resultType(kind, binding.getOperandType(0))),
        null,
        OperandTypes.VARIADIC,
        SqlFunctionCategory.SYSTEM,
        false,
        false,
        Optionality.FORBIDDEN) {};
  }

  private static RelDataType listType(SqlOperatorBinding binding) {
    if (binding instanceof SqlCallBinding call
        && call.getOperandCount() == 2
        && !(call.operand(1) instanceof SqlCharStringLiteral)) {
      throw ScriptPosition.of(call.getCall())
          .refuse("the separator of LISTAGG must be a constant, such as ', '");
    }
    return SqlTypes.STRING;
  }

  public static RelDataType resultType(SqlKind kind, RelDataType argument) {
    if (kind == SqlKind.COUNT) {
      return SqlTypes.BIGINT;
    }
    return switch (SqlTypeUtil.isExactNumeric(argument) ? kind : SqlKind.OTHER) {
      case SUM ->
          SqlTypeUtil.isDecimal(argument)
              ? SqlTypes.decimal(SqlTypes.MAX_PRECISION, argument.getScale())
              : SqlTypes.BIGINT;
      case VAR_POP, VAR_SAMP ->
          SqlTypes.decimal(
              SqlTypes.MAX_PRECISION,
              Math.max(
                  SqlTypes.MIN_QUOTIENT_SCALE,
                  argument.getScale()
                      + Math.min(argument.getScale(), SqlTypes.MIN_QUOTIENT_SCALE)));
      case AVG, STDDEV_POP, STDDEV_SAMP ->
          SqlTypes.decimal(
              SqlTypes.MAX_PRECISION, Math.max(SqlTypes.MIN_QUOTIENT_SCALE, argument.getScale()));
      default -> SqlTypes.nullable(argument);
    };
  }
}
