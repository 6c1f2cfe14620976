package io.escrowmq.sql.operator;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.expression.StringHasher;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.SqlTypes;
import java.util.List;
import java.util.Set;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexFieldAccess;
import org.apache.calcite.rex.RexInputRef;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlKind;
import org.apache.calcite.sql.type.SqlTypeName;
import org.apache.calcite.sql.type.SqlTypeUtil;

/**
 * Formats expressions as text for state signatures. The text is stored with a job's state, so it
 * must not change.
 */
final class SignatureFormatter {
  private static final int MAX_ORIGIN_LENGTH = 200;
  private static final int DIGEST_LENGTH = 16;

  private SignatureFormatter() {}

  static String of(RexNode node, List<RelationColumn> columns, ExpressionCompiler expressions) {
    if (node instanceof RexInputRef column) {
      return columns.get(column.getIndex()).origin();
    } else if (node instanceof RexFieldAccess access) {
      return of(access.getReferenceExpr(), columns, expressions)
          + "."
          + access.getField().getName();
    } else if (node instanceof RexCall call) {
      String target =
          call.isA(Set.of(SqlKind.CAST, SqlKind.SAFE_CAST)) ? " AS " + castTarget(call) : "";
      return shorten(
          call.getOperands().stream()
              .map(it -> of(it, columns, expressions))
              .collect(joining(", ", call.getOperator().getName() + "(", target + ")")));
    }
    Object value = expressions.compile(node).evaluate(Row.of());
    return value instanceof String text
        ? "'" + text.replace("'", "''") + "'"
        : String.valueOf(value);
  }

  /** Names the length of a CHAR(n), because padding changes the values of a key. */
  private static String castTarget(RexCall cast) {
    RelDataType type = cast.getType();
    return type.getSqlTypeName() == SqlTypeName.CHAR
            && !SqlTypeUtil.equalSansNullability(type, cast.getOperands().get(0).getType())
        ? "CHAR(" + type.getPrecision() + ")"
        : SqlTypes.name(type);
  }

  /**
   * Truncates a long text and appends its hash. Without a limit, the text could double in length
   * with each nested view.
   */
  static String shorten(String text) {
    return shorten(text, MAX_ORIGIN_LENGTH);
  }

  static String shorten(String text, int maxLength) {
    if (text.length() <= maxLength) {
      return text;
    }
    int end = maxLength - DIGEST_LENGTH - 1;
    return text.substring(0, Character.isLowSurrogate(text.charAt(end)) ? end - 1 : end)
        + "-"
        + StringHasher.hex("SHA-256", text).substring(0, DIGEST_LENGTH);
  }
}
