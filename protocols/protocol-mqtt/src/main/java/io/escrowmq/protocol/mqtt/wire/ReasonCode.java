package io.escrowmq.protocol.mqtt.wire;

/** The MQTT 5.0 reason codes that this server sends. */
public enum ReasonCode {
  SUCCESS(0x00),
  NO_SUBSCRIPTION_EXISTED(0x11),
  UNSPECIFIED(0x80),
  MALFORMED(0x81),
  PROTOCOL_ERROR(0x82),
  IMPLEMENTATION_SPECIFIC(0x83),
  UNSUPPORTED_VERSION(0x84),
  CLIENT_ID_INVALID(0x85),
  BAD_LOGIN(0x86),
  NOT_AUTHORIZED(0x87),
  UNAVAILABLE(0x88),
  BUSY(0x89),
  SHUTTING_DOWN(0x8B),
  BAD_AUTHENTICATION_METHOD(0x8C),
  KEEP_ALIVE_TIMEOUT(0x8D),
  TAKEN_OVER(0x8E),
  FILTER_INVALID(0x8F),
  TOPIC_INVALID(0x90),
  ALIAS_INVALID(0x94),
  PACKET_TOO_LARGE(0x95),
  QUOTA_EXCEEDED(0x97),
  ADMINISTRATIVE_ACTION(0x98),
  CONNECTION_RATE_EXCEEDED(0x9F);

  /** Codes from this value upwards indicate a failure. */
  static final int FIRST_FAILURE = 0x80;

  private final int code;

  ReasonCode(int code) {
    this.code = code;
  }

  /** Returns the value on the wire. */
  public int code() {
    return code;
  }

  /**
   * Returns the MQTT 3.1.1 CONNACK return code; negative if the connection is closed without a
   * CONNACK.
   */
  int returnCode() {
    return switch (this) {
      case SUCCESS -> 0;
      case UNSUPPORTED_VERSION -> 1;
      case CLIENT_ID_INVALID -> 2;
      case UNAVAILABLE, BUSY, QUOTA_EXCEEDED, CONNECTION_RATE_EXCEEDED -> 3;
      case BAD_LOGIN -> 4;
      case NOT_AUTHORIZED -> 5;
      default -> -1;
    };
  }
}
