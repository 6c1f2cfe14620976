package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.Link;
import io.escrowmq.protocol.mqtt.wire.Reason;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;

/** The broker's refusals in the words of MQTT 5.0; each packet has its own. Stateless. */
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

  /** For a refusal that is final. */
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

  /** For a request that may pass later, or may have been done. */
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
