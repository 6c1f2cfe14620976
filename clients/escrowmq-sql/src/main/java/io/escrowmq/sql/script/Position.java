package io.escrowmq.sql.script;

import org.apache.calcite.rex.RexCall;
import org.apache.calcite.rex.RexNode;
import org.apache.calcite.sql.SqlNode;
import org.apache.calcite.sql.parser.SqlParserPos;

/** A place in a script. Lines and columns count from 1; line 0 means that the place is unknown. */
public record Position(int line, int column) {
  public static final Position UNKNOWN = new Position(0, 0);
  public static final Position START = new Position(1, 1);

  public static Position of(SqlParserPos position) {
    return new Position(position.getLineNum(), position.getColumnNum());
  }

  public static Position of(SqlNode node) {
    return of(node.getParserPosition());
  }

  public static Position of(RexNode node) {
    return node instanceof RexCall call ? of(call.getParserPosition()) : UNKNOWN;
  }

  public Position or(Position fallback) {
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
