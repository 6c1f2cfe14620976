package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.ConnectRequest;
import io.escrowmq.device.topics.SubscribeRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A packet or stream event from a client, delivered in order of arrival. */
public sealed interface MqttPacket {

  /**
   * CONNECT.
   *
   * @param keepAliveSeconds 0 for no limit
   * @param connectProperties for 3.1.1, the values that the flags imply
   */
  record Connect(
      MqttVersion version,
      String clientId,
      boolean cleanStart,
      int keepAliveSeconds,
      ConnectProperties connectProperties,
      Optional<ConnectRequest.Will> will,
      String user,
      String password)
      implements MqttPacket {

    /** Omits the password. */
    @Override
    public String toString() {
      return "CONNECT of " + clientId + " with " + version;
    }
  }

  /**
   * The connection parameters that a client requests.
   *
   * @param expirySeconds how long the session outlives the connection
   * @param receiveMaximum the maximum number of unacknowledged messages in flight to the client
   * @param maxPacketBytes the maximum packet size that the client accepts
   * @param wantsReasons whether acknowledgements may carry reason strings
   */
  record ConnectProperties(
      long expirySeconds, int receiveMaximum, long maxPacketBytes, boolean wantsReasons) {}

  /**
   * PUBLISH.
   *
   * @param message has an empty path if the alias replaces the path
   * @param alias 0 for none
   */
  record Publish(DeviceMessage message, int packetId, int alias) implements MqttPacket {}

  /** PUBACK. */
  record PubAck(int packetId) implements MqttPacket {}

  /** PUBREC. */
  record PubRec(int packetId, boolean accepted) implements MqttPacket {}

  /** PUBREL. */
  record PubRel(int packetId) implements MqttPacket {}

  /** PUBCOMP. */
  record PubComp(int packetId) implements MqttPacket {}

  /** SUBSCRIBE. */
  record Subscribe(int packetId, List<SubscribeRequest> requests) implements MqttPacket {}

  /** UNSUBSCRIBE. */
  record Unsubscribe(int packetId, List<String> filters) implements MqttPacket {}

  /** PINGREQ. */
  record PingReq() implements MqttPacket {}

  /**
   * DISCONNECT.
   *
   * @param keepsWill whether the will is to be published
   * @param expirySeconds a new session expiry, if present
   */
  record Disconnect(boolean keepsWill, OptionalLong expirySeconds) implements MqttPacket {}

  /**
   * Input that is not a valid packet; no packet follows.
   *
   * @param version the client's version, as far as it is known
   */
  record Malformed(MqttVersion version, MqttException mqttException) implements MqttPacket {}

  /** The end of the input. */
  record Closed() implements MqttPacket {}
}
