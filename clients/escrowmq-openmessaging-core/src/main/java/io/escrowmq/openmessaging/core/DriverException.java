package io.escrowmq.openmessaging.core;

import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A driver operation failed. The message gives the cause and the remedy. Each driver converts this
 * exception to the matching exception of its API version.
 */
public final class DriverException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final DriverErrorCode driverErrorCode;

  /** Creates an exception for an error that the driver detected. */
  public DriverException(DriverErrorCode driverErrorCode, String message) {
    super(message);
    this.driverErrorCode = driverErrorCode;
  }

  /** Creates an exception for an error that the client reported. */
  public DriverException(DriverErrorCode driverErrorCode, String message, Throwable cause) {
    super(message, cause);
    this.driverErrorCode = driverErrorCode;
  }

  /**
   * Applies the action to every element, even after a failure, then throws the first failure with
   * the others suppressed.
   */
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

  /** Returns the error code. */
  public DriverErrorCode driverErrorCode() {
    return driverErrorCode;
  }
}
