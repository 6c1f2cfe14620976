package io.escrowmq.sql;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.expression.FunctionRegistry;
import io.escrowmq.sql.plan.QueryPlanner;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.ScriptParser;
import io.escrowmq.sql.script.ScriptStatement;
import io.escrowmq.sql.table.MessageReader;
import java.util.function.UnaryOperator;
import org.apache.calcite.rel.core.Project;
import org.apache.calcite.rex.RexNode;

/** Compiles scalar expressions over the table {@code t} of a script, without a topology. */
final class ExpressionEvaluator {
  private final QueryPlanner planner;
  private final ExpressionCompiler compiler;
  private final MessageReader reader;

  ExpressionEvaluator(String declarations) {
    ParsedScript script = ScriptParser.parse(declarations);
    FunctionRegistry functions = new FunctionRegistry(script.timePrecision());
    planner = new QueryPlanner(functions, script.settings());
    compiler = new ExpressionCompiler(functions, script.settings());
    reader =
        new MessageReader(planner.addTable(script.tables().get(0)), script.settings(), compiler);
  }

  /** Compares a result with a value, or with "error: " and a part of the cause. */
  static void assertResult(String actual, String expected) {
    if (expected.startsWith("error: ")) {
      assertThat(actual).startsWith("error: ").contains(expected.substring("error: ".length()));
    } else {
      assertThat(actual).isEqualTo(expected);
    }
  }

  /** Also accepts "refused: " and a part of the reason, for an expression that does not compile. */
  void assertResult(String sql, String json, String expected) {
    if (expected.startsWith("refused: ")) {
      assertThatThrownBy(() -> compile(sql))
          .isInstanceOf(InvalidScriptException.class)
          .hasMessageContaining(expected.substring("refused: ".length()));
    } else {
      assertResult(compile(sql).apply(json), expected);
    }
  }

  /**
   * Returns a function from a JSON message to the text of the result, or to "error: " and the
   * cause.
   */
  UnaryOperator<String> compile(String sql) {
    ScriptStatement.Select select =
        (ScriptStatement.Select)
            ScriptParser.parse("SELECT " + sql + " FROM t").statements().get(0);
    RexNode node = ((Project) planner.plan(select.query()).root()).getProjects().get(0);
    Expression expression = compiler.compile(node);
    return json -> {
      try {
        Object value = expression.evaluate(reader.read(reader.parseBody(json.getBytes(UTF_8))));
        return value == null ? "NULL" : ScalarText.ISO.print(value, node.getType());
      } catch (RowException e) {
        return "error: " + e.getMessage();
      }
    };
  }
}
