package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.Wish;
import io.escrowmq.device.topics.messages.Publication;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** What comes from a client, in its order. */
public sealed interface Packet {

  /**
   * CONNECT.
   *
   * @param keepAliveSeconds 0 for no limit
   * @param terms for 3.1.1 those that its flags amount to
   */
  record Connect(
      Version version,
      String clientId,
      boolean cleanStart,
      int keepAliveSeconds,
      Terms terms,
      Optional<Hello.Will> will,
      String user,
      String password)
      implements Packet {

    /** Without the password. */
    @Override
    public String toString() {
      return "CONNECT of " + clientId + " with " + version;
    }
  }

  /**
   * What a client asks of its connection.
   *
   * @param expirySeconds for how long its session outlives the connection
   * @param window most messages that it has not acknowledged
   * @param mostPacketBytes largest packet that it takes
   * @param wantsReasons whether acknowledgements may have texts
   */
  record Terms(long expirySeconds, int window, long mostPacketBytes, boolean wantsReasons) {}

  /**
   * PUBLISH.
   *
   * @param message its path is empty if the alias stands for it
   * @param alias 0 for none
   */
  record Publish(Publication message, int packetId, int alias) implements Packet {}

  /** PUBACK. */
  record Acknowledged(int packetId) implements Packet {}

  /** PUBREC. */
  record Received(int packetId, boolean accepted) implements Packet {}

  /** PUBREL. */
  record Release(int packetId) implements Packet {}

  /** PUBCOMP. */
  record Completed(int packetId) implements Packet {}

  /** SUBSCRIBE. */
  record Subscribe(int packetId, List<Wish> wishes) implements Packet {}

  /** UNSUBSCRIBE. */
  record Unsubscribe(int packetId, List<String> filters) implements Packet {}

  /** PINGREQ. */
  record Ping() implements Packet {}

  /**
   * DISCONNECT.
   *
   * @param keepsWill whether its will is sent
   * @param expirySeconds another one for its session
   */
  record Disconnect(boolean keepsWill, OptionalLong expirySeconds) implements Packet {}

  /**
   * Bytes that are no packet; nothing comes after them.
   *
   * @param version as far as the client has said it
   */
  record Broken(Version version, Violation violation) implements Packet {}

  /** The end of the bytes. */
  record Closed() implements Packet {}
}
