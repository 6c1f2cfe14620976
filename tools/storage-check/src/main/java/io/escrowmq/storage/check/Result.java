package io.escrowmq.storage.check;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;

/**
 * How a test ended.
 *
 * @param reason one line; empty if it passed
 * @param details what helps to find the cause: the stack, a seed, the engine's warnings
 */
record Result(Verdict verdict, String reason, String details) {

  static final Result PASSED = new Result(Verdict.PASSED, "", "");

  private static final int LONGEST_PART = 300;

  enum Verdict {
    PASSED,
    FAILED,
    /** It says nothing about a database. */
    LEFT_OUT
  }

  static Result leftOut(String reason) {
    return new Result(Verdict.LEFT_OUT, reason, "");
  }

  /** With the failure's own words, and those of its deepest cause: often the database's. */
  static Result failed(Throwable failure) {
    StringWriter stack = new StringWriter();
    failure.printStackTrace(new PrintWriter(stack));
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String reason = line(text(failure));
    String cause = line(text(root).strip().lines().findFirst().orElse(""));
    return new Result(
        Verdict.FAILED,
        reason.contains(cause) ? reason : reason + " (" + cause + ")",
        stack.toString());
  }

  private static String text(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  private static String line(String text) {
    String line = text.strip().replaceAll("\\s+", " ");
    return line.length() > LONGEST_PART ? line.substring(0, LONGEST_PART) + "..." : line;
  }

  Result withNotes(String notes) {
    return new Result(verdict, reason, details + notes);
  }
}
