package io.escrowmq.protocol.mqtt.wire;

/** What a client speaks. */
public enum Version {
  V3_1_1,
  V5
}
