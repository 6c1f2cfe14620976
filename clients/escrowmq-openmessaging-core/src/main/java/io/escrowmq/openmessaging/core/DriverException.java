package io.escrowmq.openmessaging.core;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A request failed; the text names the cause and what to do. Each driver turns it into the
 * exception that its line of the API has for the problem.
 */
public final class DriverException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Problem problem;

  /** A problem that the driver found itself. */
  public DriverException(Problem problem, String message) {
    super(message);
    this.problem = problem;
  }

  /** A problem that the client reported. */
  public DriverException(Problem problem, String message, Throwable cause) {
    super(message, cause);
    this.problem = problem;
  }

  /** Goes on after a failure, and in the end throws the first one with the others in it. */
  public static <T> void forEach(Iterable<T> all, Consumer<T> action) {
    @Nullable DriverException first = null;
    for (T each : all) {
      try {
        action.accept(each);
      } catch (DriverException e) {
        if (first == null) {
          first = e;
        } else {
          first.addSuppressed(e);
        }
      }
    }
    if (first != null) {
      throw first;
    }
  }

  /** What went wrong, for programs. */
  public Problem problem() {
    return problem;
  }
}
