package io.escrowmq.storage.check;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.Objects;

/**
 * The result of a test.
 *
 * @param reason one line; empty if the test passed
 * @param details information for finding the cause: the stack trace, a seed, the engine's warnings
 */
record CheckResult(Verdict verdict, String reason, String details) {

  static final CheckResult PASSED = new CheckResult(Verdict.PASSED, "", "");

  private static final int MAX_PART_LENGTH = 300;

  enum Verdict {
    PASSED,
    FAILED,
    /** The test does not apply to a database. */
    LEFT_OUT
  }

  static CheckResult leftOut(String reason) {
    return new CheckResult(Verdict.LEFT_OUT, reason, "");
  }

  /**
   * Returns a failed result whose reason has the messages of the exception and of its root cause,
   * which is often the database's own error.
   */
  static CheckResult failed(Throwable failure) {
    StringWriter stack = new StringWriter();
    failure.printStackTrace(new PrintWriter(stack));
    Throwable root = failure;
    while (root.getCause() != null) {
      root = root.getCause();
    }
    String reason = line(text(failure));
    String cause = line(text(root).strip().lines().findFirst().orElse(""));
    return new CheckResult(
        Verdict.FAILED,
        reason.contains(cause) ? reason : reason + " (" + cause + ")",
        stack.toString());
  }

  private static String text(Throwable failure) {
    return Objects.requireNonNullElse(failure.getMessage(), failure.toString());
  }

  private static String line(String text) {
    String line = text.strip().replaceAll("\\s+", " ");
    return line.length() > MAX_PART_LENGTH ? line.substring(0, MAX_PART_LENGTH) + "..." : line;
  }

  CheckResult withNotes(String notes) {
    return new CheckResult(verdict, reason, details + notes);
  }
}
