package io.escrowmq.sql.plan;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.apache.calcite.sql.SqlBasicTypeNameSpec;
import org.apache.calcite.sql.SqlCall;
import org.apache.calcite.sql.SqlDataTypeSpec;
import org.apache.calcite.sql.SqlLiteral;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.fun.SqlStdOperatorTable;
import org.apache.calcite.sql.parser.SqlParserPos;
import org.apache.calcite.sql.type.SqlTypeName;

/**
 * Turns the optional clauses of a parsed JSON_VALUE into the operands of {@link
 * FunctionRegistry#JSON_VALUE}.
 */
final class JsonValueRewriter {
  private JsonValueRewriter() {}

  static SqlNode rewrite(SqlCall call) {
    SqlParserPos position = call.getParserPosition();
    SqlNode type =
        new SqlDataTypeSpec(new SqlBasicTypeNameSpec(SqlTypeName.VARCHAR, position), position);
    Map<String, List<SqlNode>> clauses = new HashMap<>();
    // Calcite lists a clause as its keyword, the value of a DEFAULT, and then EMPTY or ERROR.
    Iterator<SqlNode> rest = call.getOperandList().listIterator(2);
    while (rest.hasNext()) {
      String keyword = keyword(rest.next());
      if (keyword.equals("RETURNING")) {
        type = rest.next();
        continue;
      }
      SqlNode value = keyword.equals("DEFAULT") ? rest.next() : SqlLiteral.createNull(position);
      String event = keyword(rest.next());
      if (clauses.put(event, clause(keyword, value, type)) != null) {
        throw ScriptPosition.of(call).refuse("ON " + event + " occurs twice; remove one");
      }
    }
    List<SqlNode> operands = new ArrayList<>(call.getOperandList().subList(0, 2));
    for (String event : List.of("EMPTY", "ERROR")) {
      operands.addAll(
          clauses.getOrDefault(event, clause("", SqlLiteral.createNull(position), type)));
    }
    return FunctionRegistry.JSON_VALUE.createCall(position, operands);
  }

  private static String keyword(SqlNode symbol) {
    return ((Enum<?>) requireNonNull(((SqlLiteral) symbol).getValue())).name();
  }

  private static List<SqlNode> clause(String keyword, SqlNode value, SqlNode type) {
    SqlParserPos position = value.getParserPosition();
    return List.of(
        SqlLiteral.createCharString(keyword, position),
        SqlStdOperatorTable.CAST.createCall(position, value, type));
  }
}
