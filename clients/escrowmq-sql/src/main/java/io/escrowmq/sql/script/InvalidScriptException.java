package io.escrowmq.sql.script;

/**
 * A script that is wrong or unsupported. The public API reports it as {@code SqlScriptException}.
 */
public final class InvalidScriptException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  private final ScriptPosition position;

  InvalidScriptException(ScriptPosition position, String reason) {
    super(reason);
    this.position = position;
  }

  public ScriptPosition position() {
    return position;
  }

  public String reason() {
    return String.valueOf(getMessage());
  }

  /**
   * Returns this error if its position in the script is known, and otherwise a copy with the given
   * position.
   */
  public InvalidScriptException orAt(ScriptPosition fallback) {
    if (position.line() > 0) {
      return this;
    }
    InvalidScriptException located = fallback.refuse(reason());
    located.initCause(getCause());
    return located;
  }
}
