package io.escrowmq.protocol.mqtt.wire;

/** Why a connection ends. */
public final class Violation extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final Reason reason;

  /** With a text for the client and the log. */
  public Violation(Reason reason, String text) {
    super(text, null, false, false);
    this.reason = reason;
  }

  static Violation malformed(String text) {
    return new Violation(Reason.MALFORMED, text);
  }

  /** Of a packet that is well formed, and not allowed. */
  public static Violation protocol(String text) {
    return new Violation(Reason.PROTOCOL_ERROR, text);
  }

  /** For programs. */
  public Reason reason() {
    return reason;
  }

  /** For people. */
  public String text() {
    return String.valueOf(getMessage());
  }
}
