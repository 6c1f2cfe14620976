package io.escrowmq.protocol.mqtt.wire;

/** The MQTT 5.0 properties, except those that neither clients nor this server send. */
enum MqttProperty {
  PAYLOAD_FORMAT(0x01, Kind.FLAG),
  MESSAGE_EXPIRY(0x02, Kind.FOUR_BYTES),
  CONTENT_TYPE(0x03, Kind.TEXT),
  RESPONSE_TOPIC(0x08, Kind.TEXT),
  CORRELATION_DATA(0x09, Kind.BINARY),
  SUBSCRIPTION_ID(0x0B, Kind.VARIABLE),
  SESSION_EXPIRY(0x11, Kind.FOUR_BYTES),
  ASSIGNED_CLIENT_ID(0x12, Kind.TEXT),
  AUTHENTICATION_METHOD(0x15, Kind.TEXT),
  AUTHENTICATION_DATA(0x16, Kind.BINARY),
  REQUEST_PROBLEM_INFORMATION(0x17, Kind.FLAG),
  WILL_DELAY(0x18, Kind.FOUR_BYTES),
  REQUEST_RESPONSE_INFORMATION(0x19, Kind.FLAG),
  SERVER_REFERENCE(0x1C, Kind.TEXT),
  REASON_STRING(0x1F, Kind.TEXT),
  RECEIVE_MAXIMUM(0x21, Kind.TWO_BYTES),
  TOPIC_ALIAS_MAXIMUM(0x22, Kind.TWO_BYTES),
  TOPIC_ALIAS(0x23, Kind.TWO_BYTES),
  USER_PROPERTY(0x26, Kind.PAIR),
  MAXIMUM_PACKET_SIZE(0x27, Kind.FOUR_BYTES);

  enum Kind {
    FLAG,
    TWO_BYTES,
    FOUR_BYTES,
    VARIABLE,
    TEXT,
    BINARY,
    PAIR
  }

  final int id;
  final Kind kind;

  MqttProperty(int id, Kind kind) {
    this.id = id;
    this.kind = kind;
  }
}
