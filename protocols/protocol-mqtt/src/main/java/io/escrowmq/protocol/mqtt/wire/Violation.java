package io.escrowmq.protocol.mqtt.wire;

/**
 * An error that closes the connection.
 */
public final class Violation extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;

  /**
   * Creates the error with a message for the client and the log.
   */
  public Violation(Reason reason, String text) {
    super(text, null, false, false);
    this.reason = reason;
  }

  static Violation malformed(String text) {
    return new Violation(Reason.MALFORMED, text);
  }

  /**
   * Returns a protocol error, for a packet that is well formed but not allowed.
   */
  public static Violation protocol(String text) {
    return new Violation(Reason.PROTOCOL_ERROR, text);
  }

  /**
   * Returns the reason code.
   */
  public Reason reason() {
    return reason;
  }

  /**
   * Returns the human-readable message.
   */
  public String text() {
    return String.valueOf(getMessage());
  }
}
