package io.escrowmq.protocol.mqtt;

import io.escrowmq.device.topics.clients.DeviceConnection;
import io.escrowmq.protocol.mqtt.wire.ReasonCode;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.DevicePaths;

/** Maps broker errors to MQTT 5.0 reason codes, which differ by packet type. Stateless. */
final class ReasonCodeMapper {

  private ReasonCodeMapper() {}

  static ReasonCode ofConnect(BrokerException refusal) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> ReasonCode.NOT_AUTHORIZED;
      case INVALID_PARAMETER -> ReasonCode.TOPIC_INVALID;
      case THROTTLED -> ReasonCode.QUOTA_EXCEEDED;
      default -> ReasonCode.UNAVAILABLE;
    };
  }

  /** Returns the reason code for a permanently rejected message. */
  static ReasonCode ofMessage(BrokerException refusal, String path) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> ReasonCode.NOT_AUTHORIZED;
      case TOPIC_NOT_FOUND -> ReasonCode.TOPIC_INVALID;
      case INVALID_PARAMETER ->
          isPath(path) ? ReasonCode.IMPLEMENTATION_SPECIFIC : ReasonCode.TOPIC_INVALID;
      case ILLEGAL_OPERATION -> ReasonCode.QUOTA_EXCEEDED;
      default -> ReasonCode.IMPLEMENTATION_SPECIFIC;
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

  static ReasonCode ofFilter(BrokerException refusal) {
    return switch (refusal.code()) {
      case NO_PERMISSION -> ReasonCode.NOT_AUTHORIZED;
      case INVALID_PARAMETER -> ReasonCode.FILTER_INVALID;
      case THROTTLED -> ReasonCode.QUOTA_EXCEEDED;
      default -> ReasonCode.IMPLEMENTATION_SPECIFIC;
    };
  }

  /**
   * Returns the reason code for a request that may succeed later, or may already have taken effect.
   */
  static ReasonCode ofTransientFailure(BrokerException refusal) {
    return switch (refusal.code()) {
      case OVERLOADED, NOT_SERVING -> ReasonCode.BUSY;
      case STORE_FULL -> ReasonCode.QUOTA_EXCEEDED;
      default -> ReasonCode.UNSPECIFIED;
    };
  }

  static ReasonCode of(DeviceConnection.DisconnectReason disconnectReason) {
    return switch (disconnectReason) {
      case TAKEN_OVER -> ReasonCode.TAKEN_OVER;
      case BY_OPERATOR -> ReasonCode.ADMINISTRATIVE_ACTION;
      case NOT_AUTHORIZED -> ReasonCode.NOT_AUTHORIZED;
      case LIMIT_EXCEEDED -> ReasonCode.QUOTA_EXCEEDED;
      case FAILED -> ReasonCode.IMPLEMENTATION_SPECIFIC;
    };
  }
}
