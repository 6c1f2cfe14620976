package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.Hello;
import io.escrowmq.device.topics.Wish;
import io.escrowmq.device.topics.messages.Publication;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A packet or stream event from a client, delivered in order of arrival.
 */
public sealed interface Packet {

  /**
   * CONNECT.
   * @param keepAliveSeconds 0 for no limit
   * @param terms for 3.1.1, the values that the flags imply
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

    /**
     * Omits the password.
     */
    @Override
    public String toString() {
      return "CONNECT of " + clientId + " with " + version;
    }
  }

  /**
   * The connection parameters that a client requests.
   * @param expirySeconds how long the session outlives the connection
   * @param window the maximum number of unacknowledged messages in flight to the client
   * @param mostPacketBytes the maximum packet size that the client accepts
   * @param wantsReasons whether acknowledgements may carry reason strings
   */
  record Terms(long expirySeconds, int window, long mostPacketBytes, boolean wantsReasons) {}

  /**
   * PUBLISH.
   * @param message has an empty path if the alias replaces the path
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
   * @param keepsWill whether the will is to be published
   * @param expirySeconds a new session expiry, if present
   */
  record Disconnect(boolean keepsWill, OptionalLong expirySeconds) implements Packet {}

  /**
   * Input that is not a valid packet; no packet follows.
   * @param version the client's version, as far as it is known
   */
  record Broken(Version version, Violation violation) implements Packet {}

  /**
   * The end of the input.
   */
  record Closed() implements Packet {}
}
