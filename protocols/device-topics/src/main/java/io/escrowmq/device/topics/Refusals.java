package io.escrowmq.device.topics;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the broker's refusal in a failure. Stateless. */
public final class Refusals {

  private static final Logger LOG = LoggerFactory.getLogger(Refusals.class);

  private Refusals() {}

  /** The refusal; for anything else one that says so, and a line in the log. */
  public static BrokerException of(Throwable failure) {
    Throwable cause = failure;
    while ((cause instanceof CompletionException || cause instanceof ExecutionException)
        && cause.getCause() != null) {
      cause = cause.getCause();
    }
    if (cause instanceof BrokerException refusal) {
      return refusal;
    }
    LOG.error("Unexpected failure while serving a device", cause);
    return new BrokerException(
        ErrorCode.INTERNAL,
        "unexpected failure: " + cause,
        "This is a defect of the server: see its log, and report it.",
        cause);
  }

  /** Whether the same request would be refused again. Else it may pass, or may have been done. */
  public static boolean isFinal(BrokerException refusal) {
    return refusal.code().kind() == ErrorCode.Kind.USER;
  }

  static BrokerException notServing(String why) {
    return new BrokerException(ErrorCode.NOT_SERVING, why, "Connect again in a moment.");
  }
}
