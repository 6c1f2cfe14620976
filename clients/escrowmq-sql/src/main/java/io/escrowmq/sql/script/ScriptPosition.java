package io.escrowmq.sql.script;

import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.parser.SqlParserPos;

/** A place in a script. Lines and columns count from 1; line 0 means that the place is unknown. */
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

  /** Returns the error for this place. The reason gives the cause and the remedy. */
  public InvalidScriptException refuse(String reason) {
    return new InvalidScriptException(this, reason);
  }

  @Override
  public String toString() {
    return "line " + line + ", column " + column;
  }
}
