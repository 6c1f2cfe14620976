package io.escrowmq.commandline.input;

/** Thrown when the input cannot be read as messages. The message names the line and the cause. */
public final class InputException extends RuntimeException {

  private static final long serialVersionUID = 1L;
  private static final int MAX_QUOTED_LENGTH = 60;

  private final String hint;

  InputException(long line, String cause, String hint) {
    super("line " + line + ": " + cause);
    this.hint = hint;
  }

  /** Returns the remedy. */
  public String hint() {
    return hint;
  }

  /** Quotes a part of the input for an error message. */
  static String quote(String text) {
    return text.length() > MAX_QUOTED_LENGTH
        ? "'" + text.substring(0, MAX_QUOTED_LENGTH) + "...'"
        : "'" + text + "'";
  }
}
