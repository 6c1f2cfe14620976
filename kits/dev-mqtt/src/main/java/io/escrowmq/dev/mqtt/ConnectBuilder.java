package io.escrowmq.dev.mqtt;

import java.util.ArrayList;
import java.util.List;

/** Builds a CONNECT packet. Not thread-safe. */
public final class ConnectBuilder {

  private final int level;
  private final String clientId;
  private final List<Object> properties = new ArrayList<>();
  private byte[] will = {};
  private byte[] login = {};
  private int flags = 0x02;
  private int keepAliveSeconds;

  /**
   * Creates a builder for a clean session, which ends with the connection.
   *
   * @param level the protocol level: 4 for MQTT 3.1.1, or 5
   */
  public ConnectBuilder(int level, String clientId) {
    this.level = level;
    this.clientId = clientId;
  }

  /** Creates a builder for a clean MQTT 5.0 session. */
  public static ConnectBuilder of(String clientId) {
    return new ConnectBuilder(5, clientId);
  }

  int level() {
    return level;
  }

  /** Clears the clean start flag, so that the server resumes an existing session. */
  public ConnectBuilder resuming() {
    flags &= ~0x02;
    return this;
  }

  /**
   * Resumes an existing session, and keeps it for an hour after disconnecting; with MQTT 3.1.1,
   * indefinitely.
   */
  public ConnectBuilder durable() {
    return resuming().with(0x11, 3_600L);
  }

  /** Adds MQTT 5.0 properties, as identifiers and values in the notation of {@link PacketBytes}. */
  public ConnectBuilder with(Object... parts) {
    properties.add(parts);
    return this;
  }

  public ConnectBuilder keepAlive(int seconds) {
    keepAliveSeconds = seconds;
    return this;
  }

  public ConnectBuilder as(String user, String password) {
    flags |= 0xC0;
    login = PacketBytes.bytes(user, password);
    return this;
  }

  /** Adds a will with QoS 1. */
  public ConnectBuilder will(String path, String text, boolean retain, Object... willProperties) {
    flags |= 0x0C | (retain ? 0x20 : 0);
    will = PacketBytes.bytes(MqttTestClient.properties(level, willProperties), path, text);
    return this;
  }

  /** Returns the encoded packet. */
  public byte[] bytes() {
    return PacketBytes.packet(
        0x10,
        "MQTT",
        level,
        flags,
        (short) keepAliveSeconds,
        MqttTestClient.properties(level, properties.toArray()),
        clientId,
        will,
        login);
  }
}
