package io.escrowmq.sql.script;

import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.parser.SqlParserPos;

/**
 * A line and a column in a script, both counted from 1. Line 0 means that the position is unknown.
 */
public record ScriptPosition(int line, int column) {
  public static final ScriptPosition UNKNOWN = new ScriptPosition(0, 0);
  public static final ScriptPosition START = new ScriptPosition(1, 1);

  public static ScriptPosition of(SqlParserPos position) {
    return new ScriptPosition(position.getLineNum(), position.getColumnNum());
  }

  public static ScriptPosition of(SqlNode node) {
    return of(node.getParserPosition());
  }

  public static ScriptPosition of(RexNode node) {
    return node instanceof RexCall call ? of(call.getParserPosition()) : UNKNOWN;
  }

  public ScriptPosition or(ScriptPosition fallback) {
    return line > 0 ? this : fallback;
  }

  /**
   * Returns an exception that rejects the script at this position. {@code reason} should state the
   * cause and the remedy.
   */
  public InvalidScriptException refuse(String reason) {
    return new InvalidScriptException(this, reason);
  }

  @Override
  public String toString() {
    return "line " + line + ", column " + column;
  }
}
