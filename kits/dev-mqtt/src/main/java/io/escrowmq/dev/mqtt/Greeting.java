package io.escrowmq.dev.mqtt;

import java.util.ArrayList;
import java.util.List;

/**
 * Builds a CONNECT packet. Not thread-safe.
 */
public final class Greeting {

  private final int level;
  private final String clientId;
  private final List<Object> properties = new ArrayList<>();
  private byte[] will = {};
  private byte[] login = {};
  private int flags = 0x02;
  private int keepAliveSeconds;

  /**
   * Creates a builder for a clean session, which ends with the connection.
   * @param level the protocol level: 4 for MQTT 3.1.1, or 5
   */
  public Greeting(int level, String clientId) {
    this.level = level;
    this.clientId = clientId;
  }

  /**
   * Creates a builder for a clean MQTT 5.0 session.
   */
  public static Greeting of(String clientId) {
    return new Greeting(5, clientId);
  }

  int level() {
    return level;
  }

  /**
   * Resumes an existing session.
   */
  public Greeting resuming() {
    flags &= ~0x02;
    return this;
  }

  /**
   * Resumes an existing session, and keeps it for an hour after disconnecting; with MQTT 3.1.1, indefinitely.
   */
  public Greeting durable() {
    return resuming().with(0x11, 3_600L);
  }

  /**
   * Adds properties, given as parts for {@link Wire}.
   */
  public Greeting with(Object... parts) {
    properties.add(parts);
    return this;
  }

  public Greeting keepAlive(int seconds) {
    keepAliveSeconds = seconds;
    return this;
  }

  public Greeting as(String user, String password) {
    flags |= 0xC0;
    login = Wire.bytes(user, password);
    return this;
  }

  /**
   * Adds a will with QoS 1.
   */
  public Greeting will(String path, String text, boolean retain, Object... willProperties) {
    flags |= 0x0C | (retain ? 0x20 : 0);
    will = Wire.bytes(Device.properties(level, willProperties), path, text);
    return this;
  }

  /**
   * Returns the encoded packet.
   */
  public byte[] bytes() {
    return Wire.packet(
        0x10,
        "MQTT",
        level,
        flags,
        (short) keepAliveSeconds,
        Device.properties(level, properties.toArray()),
        clientId,
        will,
        login);
  }
}
