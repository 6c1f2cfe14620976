package io.escrowmq.openmessaging.pubsub;

import io.escrowmq.light.internal.CauseChain;
import io.escrowmq.openmessaging.core.DriverException;
import io.openmessaging.api.exception.OMSDestinationException;
import io.openmessaging.api.exception.OMSMessageFormatException;
import io.openmessaging.api.exception.OMSRuntimeException;
import io.openmessaging.api.exception.OMSSecurityException;
import io.openmessaging.api.exception.OMSTimeOutException;
import io.openmessaging.api.exception.OMSTransactionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Converts driver exceptions to the exceptions of this API version. */
final class PubSubExceptions {

  private PubSubExceptions() {}

  /** Runs an action and converts a driver exception that it throws. */
  static <T> T translated(Supplier<T> action) {
    try {
      return action.get();
    } catch (DriverException e) {
      throw of(e);
    }
  }

  /** Runs an action without a result and converts a driver exception that it throws. */
  static void run(Runnable action) {
    try {
      action.run();
    } catch (DriverException e) {
      throw of(e);
    }
  }

  /** Converts the failure of a future. */
  static OMSRuntimeException ofFailure(@Nullable Throwable failure) {
    return CauseChain.find(failure, DriverException.class)
        .map(PubSubExceptions::of)
        .orElseGet(
            () -> new OMSRuntimeException("the message was not confirmed as stored", failure));
  }

  static OMSRuntimeException of(DriverException e) {
    int code = e.driverErrorCode().statusCode();
    String text = e.getMessage();
    return switch (e.driverErrorCode()) {
      case BAD_MESSAGE, NO_BODY, BODY_TOO_LARGE -> new OMSMessageFormatException(code, text, e);
      case NOT_ALLOWED -> new OMSSecurityException(code, text, e);
      case NO_QUEUE, NO_NAMESPACE, QUEUE_EXISTS, NAMESPACE_EXISTS ->
          new OMSDestinationException(code, text, e);
      case TIMED_OUT -> new OMSTimeOutException(code, text, e);
      case TRANSACTION -> new OMSTransactionException(code, text, e);
      case BAD_REQUEST, NO_GROUP, BAD_SETTING, SERVER_FAILED, BUSY, UNAVAILABLE ->
          new OMSRuntimeException(code, text, e);
    };
  }
}
