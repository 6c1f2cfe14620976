package io.escrowmq.sql.expression;

import io.escrowmq.sql.row.SqlTypes;
import java.util.List;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.sql.SqlAggFunction;
import org.apache.calcite.sql.SqlFunctionCategory;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.SqlOperator;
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
          operator(SqlKind.MIN, ORDERED),
          operator(SqlKind.MAX, ORDERED),
          operator(SqlKind.FIRST_VALUE, "ANY"),
          operator(SqlKind.LAST_VALUE, "ANY"));

  private AggregateOperators() {}

  private static SqlOperator operator(SqlKind kind, String parameter) {
    return new SqlAggFunction(
        kind.name(),
        null,
        kind,
        FunctionSignature.of(kind.name(), parameter)
            .checking(binding -> resultType(kind, binding.getOperandType(0))),
        null,
        OperandTypes.VARIADIC,
        SqlFunctionCategory.SYSTEM,
        false,
        false,
        Optionality.FORBIDDEN) {};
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
      case AVG ->
          SqlTypes.decimal(
              SqlTypes.MAX_PRECISION, Math.max(SqlTypes.MIN_QUOTIENT_SCALE, argument.getScale()));
      default -> SqlTypes.nullable(argument);
    };
  }
}
