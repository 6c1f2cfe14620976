package io.escrowmq.protocol.mqtt.wire;

import io.escrowmq.device.topics.clients.ConnectRequest;
import io.escrowmq.device.topics.clients.SubscribeRequest;
import io.escrowmq.device.topics.messages.DeviceMessage;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** A packet or stream event from a client, delivered in order of arrival. */
public sealed interface MqttPacket {

  /**
   * A CONNECT packet, with which the client logs in and starts or resumes its session.
   *
   * @param keepAliveSeconds 0 for no limit
   * @param connectProperties for 3.1.1, which has no properties, the defaults and the session
   *     expiry that the clean session flag implies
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

    /** Describes the packet without its password, so that logs never contain the password. */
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
   * A PUBLISH packet, which carries a message from the client.
   *
   * @param message has an empty path if the alias replaces the path
   * @param alias 0 for none
   */
  record Publish(DeviceMessage message, int packetId, int alias) implements MqttPacket {}

  /** A PUBACK packet: the client acknowledges a QoS 1 message. */
  record PubAck(int packetId) implements MqttPacket {}

  /** A PUBREC packet: the client has received a QoS 2 message, and accepts or rejects it. */
  record PubRec(int packetId, boolean accepted) implements MqttPacket {}

  /** A PUBREL packet: the client releases the packet id of a QoS 2 message that it published. */
  record PubRel(int packetId) implements MqttPacket {}

  /**
   * A PUBCOMP packet: the client confirms the server's PUBREL, which completes a QoS 2 delivery.
   */
  record PubComp(int packetId) implements MqttPacket {}

  /** A SUBSCRIBE packet, with one request for each topic filter. */
  record Subscribe(int packetId, List<SubscribeRequest> requests) implements MqttPacket {}

  /** An UNSUBSCRIBE packet, with the topic filters to remove. */
  record Unsubscribe(int packetId, List<String> filters) implements MqttPacket {}

  /** A PINGREQ packet, the client's keep-alive ping. */
  record PingReq() implements MqttPacket {}

  /**
   * A DISCONNECT packet, with which the client announces that it closes the connection.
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
