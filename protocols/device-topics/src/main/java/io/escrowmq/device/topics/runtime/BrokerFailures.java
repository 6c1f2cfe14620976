package io.escrowmq.device.topics.runtime;

import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Extracts the {@link BrokerException} from a failure. Stateless. */
public final class BrokerFailures {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerFailures.class);

  private BrokerFailures() {}

  /**
   * Returns the broker exception that caused the failure. Any other failure is logged and wrapped
   * as an internal error.
   */
  public static BrokerException of(Throwable failure) {
    Throwable cause = StageFailures.causeOf(failure);
    if (cause instanceof BrokerException refusal) {
      return refusal;
    }
    LOG.error("Unexpected failure while serving a device", cause);
    return new BrokerException(
        ErrorCode.INTERNAL,
        "unexpected failure: " + cause,
        "This is a server bug: check the server log, and report the bug.",
        cause);
  }

  /**
   * Returns whether the same request would be rejected again. If not, a retry may succeed, or the
   * request may already have taken effect.
   */
  public static boolean isPermanent(BrokerException refusal) {
    return refusal.code().kind() == ErrorCode.Kind.USER;
  }

  public static BrokerException notServing(String reason) {
    return new BrokerException(ErrorCode.NOT_SERVING, reason, "Reconnect in a moment.");
  }
}
