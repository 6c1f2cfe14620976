package io.escrowmq.protocol.remoting.wire;

import org.jspecify.annotations.Nullable;

/**
 * Thrown when a peer violates the protocol. The message describes the problem so that the author of
 * a client can fix it, and never includes the offending bytes.
 */
public final class ProtocolException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The kind of violation, which determines whether the connection remains usable. */
  public enum Fault {
    /** The frame boundaries are lost or unreliable. The connection must be closed. */
    BAD_FRAME,
    /**
     * The frame is complete but its header cannot be parsed. No response is possible, so the
     * connection must be closed.
     */
    BAD_HEADER,
    /**
     * The header is valid, but a request field is missing or malformed. The client gets an error
     * response.
     */
    BAD_FIELD,
    /** The header is valid, but the body is malformed. The client gets an error response. */
    BAD_BODY
  }

  private final Fault fault;

  /** Creates an exception with a message for the peer. */
  public ProtocolException(Fault fault, String message) {
    this(fault, message, null);
  }

  /** Creates an exception with a message for the peer and the parser's exception as the cause. */
  public ProtocolException(Fault fault, String message, @Nullable Throwable cause) {
    super(message, cause);
    this.fault = fault;
  }

  /** Returns the kind of violation. */
  public Fault fault() {
    return fault;
  }

  /** Whether the connection remains usable after an error response. */
  public boolean isRecoverable() {
    return switch (fault) {
      case BAD_FIELD, BAD_BODY -> true;
      case BAD_FRAME, BAD_HEADER -> false;
    };
  }
}
