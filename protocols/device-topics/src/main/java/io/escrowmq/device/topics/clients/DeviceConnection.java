package io.escrowmq.device.topics.clients;

import io.escrowmq.device.topics.messages.OutboundPublish;

/** A session's connection to its client, implemented by the protocol. No method blocks. */
public interface DeviceConnection {

  /**
   * Returns whether the connection can accept another message. After returning false, the protocol
   * calls {@code SessionHandle.onWritable} once the client has read enough.
   */
  boolean hasRoom();

  /** Returns false if the message is larger than the client accepts. */
  boolean fits(OutboundPublish message);

  /** Sends a message, in order, no later than the next {@link #flush}. */
  void send(OutboundPublish message);

  /** Writes any buffered messages. */
  default void flush() {}

  /**
   * Sends the release (PUBREL in MQTT) for the packet id of a QoS 2 message, after all earlier
   * messages.
   */
  void release(int packetId);

  /** Closes the connection. */
  void disconnect(DisconnectReason reason, String text);

  /** The reason why the server closes a connection. */
  enum DisconnectReason {
    /** Another connection has taken the session over. */
    TAKEN_OVER,
    /** An operator ended the session. */
    BY_OPERATOR,
    /** The user is no longer authorized. */
    NOT_AUTHORIZED,
    /** The session has exceeded a limit. */
    LIMIT_EXCEEDED,
    /** The broker rejected a request that the session depends on. */
    FAILED
  }
}
