package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Caller;

/**
 * The door to the broker. Thread-safe.
 *
 * <p>Methods that return a stage never block: they may be called on an event loop; a stage
 * completes exceptionally with a {@link BrokerException}. All others may block for I/O and throw
 * {@link BrokerException}: call them on virtual threads.
 */
public interface BrokerServices {

  /** Who this broker is. */
  BrokerIdentity identity();

  /**
   * Whether there is no broker behind this door, only somebody who knows where topics are: clients
   * are told, and neither register nor have messages here.
   */
  default boolean isNameServer() {
    return false;
  }

  /** Topics and routes. */
  TopicServices topics();

  /** Sending, giving back, replying, ending transactions. */
  SendServices sending();

  /** Pulling and queue locks. */
  ConsumeServices consuming();

  /** Clients, groups and their membership. */
  GroupServices groups();

  /** Consumer offsets, queue bounds and look-ups. */
  OffsetServices offsets();

  /** Tasks, state and commits of stream applications. */
  default StreamServices streams() {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "no stream application can run here",
        "Ask a broker that a route names.");
  }

  /** What operators see and do. */
  Operations operations();

  /** Who may do what. */
  Authority authority();

  /**
   * The same services for one caller: every call asks whether the caller may do that to the thing
   * that it is really about, and is refused with {@link ErrorCode#NO_PERMISSION} if not. Rights are
   * those of the moment of the call. Where nobody is asked who they are, these services themselves.
   *
   * <p>Cheap to make and to keep: one for each user of a connection will do.
   */
  default BrokerServices as(Caller caller) {
    if (authority().enforced()) {
      throw new UnsupportedOperationException(
          getClass().getName() + " asks for rights and cannot ask for those of a caller");
    }
    return this;
  }
}
