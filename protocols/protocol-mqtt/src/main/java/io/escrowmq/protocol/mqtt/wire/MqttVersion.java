package io.escrowmq.protocol.mqtt.wire;

/** The MQTT version that a client uses. */
public enum MqttVersion {
  V3_1_1,
  V5
}
