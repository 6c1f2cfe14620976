package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.Link;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;

/**
 * Maps broker errors to MQTT 5.0 reason codes, which differ by packet type. Stateless.
 */
final class Reasons {

  private Reasons() {}

  static Reason ofConnect(BrokerException refusal) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> Reason.NOT_AUTHORIZED;
      case INVALID_PARAMETER -> Reason.TOPIC_INVALID;
      case THROTTLED -> Reason.QUOTA_EXCEEDED;
      default -> Reason.UNAVAILABLE;
    };
  }

  /**
   * Returns the reason code for a permanently rejected message.
   */
  static Reason ofMessage(BrokerException refusal, String path) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> Reason.NOT_AUTHORIZED;
      case TOPIC_NOT_FOUND -> Reason.TOPIC_INVALID;
      case INVALID_PARAMETER ->
          isPath(path) ? Reason.IMPLEMENTATION_SPECIFIC : Reason.TOPIC_INVALID;
      case ILLEGAL_OPERATION -> Reason.QUOTA_EXCEEDED;
      default -> Reason.IMPLEMENTATION_SPECIFIC;
    };
  }

  private static boolean isPath(String path) {
    try {
      DevicePaths.checkPath(path);
      return true;
    } catch (BrokerException _) {
      return false;
    }
  }

  static Reason ofFilter(BrokerException refusal) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> Reason.NOT_AUTHORIZED;
      case INVALID_PARAMETER -> Reason.FILTER_INVALID;
      case THROTTLED -> Reason.QUOTA_EXCEEDED;
      default -> Reason.IMPLEMENTATION_SPECIFIC;
    };
  }

  /**
   * Returns the reason code for a request that may succeed later, or may already have taken effect.
   */
  static Reason ofTrouble(BrokerException refusal) {
    return switch (refusal.code()) {
      case OVERLOADED, NOT_SERVING -> Reason.BUSY;
      case STORE_FULL -> Reason.QUOTA_EXCEEDED;
      default -> Reason.UNSPECIFIED;
    };
  }

  static Reason of(Link.Ending ending) {
    return switch (ending) {
      case TAKEN_OVER -> Reason.TAKEN_OVER;
      case BY_OPERATOR -> Reason.ADMINISTRATIVE_ACTION;
      case NOT_AUTHORIZED -> Reason.NOT_AUTHORIZED;
      case BEYOND_A_LIMIT -> Reason.QUOTA_EXCEEDED;
      case FAILED -> Reason.IMPLEMENTATION_SPECIFIC;
    };
  }
}
