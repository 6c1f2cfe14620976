package io.escrowmq.device.topics;

import io.escrowmq.device.topics.messages.Outgoing;

/** A session's way to its client, implemented by the protocol. No method blocks. */
public interface Link {

  /**
   * Whether the client has taken enough of what it was sent. After a no, the protocol calls {@link
   * Attachment#roomAgain} when it has.
   */
  boolean hasRoom();

  /** False if the message is larger than the client accepts. */
  boolean takes(Outgoing message);

  /** Sends a message, after all before it; at the latest with the next {@link #flush}. */
  void send(Outgoing message);

  /** No more messages follow for now. */
  default void flush() {}

  /** Tells the client to release the id of a QoS 2 message, after all before it. */
  void release(int packetId);

  /** Closes the connection. */
  void end(Ending why, String text);

  /** Why the server closes a connection. */
  enum Ending {
    /** Another connection has the session. */
    TAKEN_OVER,
    /** An operator ended the session. */
    BY_OPERATOR,
    /** The user may not go on. */
    NOT_AUTHORIZED,
    /** The session is beyond a limit. */
    BEYOND_A_LIMIT,
    /** The broker refuses something that the session needs. */
    FAILED
  }
}
