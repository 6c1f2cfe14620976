package io.escrowmq.storage.check;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;

/**
 * The result of a test.
 * @param reason one line; empty if the test passed
 * @param details information for finding the cause: the stack trace, a seed, the engine's warnings
 */
record Result(Verdict verdict, String reason, String details) {

  static final Result PASSED = new Result(Verdict.PASSED, "", "");

  private static final int LONGEST_PART = 300;

  enum Verdict {
    PASSED,
    FAILED,
    /**
     * The test does not apply to a database.
     */
    LEFT_OUT
  }

  static Result leftOut(String reason) {
    return new Result(Verdict.LEFT_OUT, reason, "");
  }

  /**
   * Returns a failure with the exception's message and that of its root cause, which is often the database's.
   */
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
