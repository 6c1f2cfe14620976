package io.escrowmq.sql;

import io.escrowmq.sql.script.InvalidScriptException;
import io.escrowmq.sql.script.ScriptPosition;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Thrown for a script that is wrong or unsupported. The message has the line, the column and the
 * reason.
 */
public final class SqlScriptException extends IllegalArgumentException {
  private static final long serialVersionUID = 1L;

  private final int line;
  private final int column;
  private final String reason;

  SqlScriptException(ScriptPosition position, String reason, @Nullable Throwable cause) {
    super(position + ": " + reason, cause);
    this.line = position.line();
    this.column = position.column();
    this.reason = reason;
  }

  static <T> T reporting(Supplier<T> compilation) {
    try {
      return compilation.get();
    } catch (InvalidScriptException e) {
      throw new SqlScriptException(e.position().or(ScriptPosition.START), e.reason(), e.getCause());
    } catch (StackOverflowError e) {
      // A long chain of joins, unions or views can overflow the stack. Such a chain has no
      // parentheses, so the parser's nesting limit does not catch it.
      throw new SqlScriptException(
          ScriptPosition.START,
          "the script is nested too deeply; split it into several jobs",
          null);
    }
  }

  /** Returns the line, counted from 1. */
  public int line() {
    return line;
  }

  /** Returns the column, counted from 1 in UTF-16 code units. */
  public int column() {
    return column;
  }

  /** Returns the cause and the remedy, without the line and column. */
  public String reason() {
    return reason;
  }
}
