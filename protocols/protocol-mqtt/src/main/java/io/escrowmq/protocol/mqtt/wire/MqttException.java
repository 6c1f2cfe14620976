package io.escrowmq.protocol.mqtt.wire;

/** An error that closes the connection. */
public final class MqttException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final ReasonCode reasonCode;

  /** Creates the error with a message for the client and the log. */
  public MqttException(ReasonCode reasonCode, String text) {
    super(text, null, false, false);
    this.reasonCode = reasonCode;
  }

  static MqttException malformed(String text) {
    return new MqttException(ReasonCode.MALFORMED, text);
  }

  /** Returns a protocol error, for a packet that is well formed but not allowed. */
  public static MqttException protocol(String text) {
    return new MqttException(ReasonCode.PROTOCOL_ERROR, text);
  }

  /** Returns the reason code. */
  public ReasonCode reasonCode() {
    return reasonCode;
  }

  /** Returns the human-readable message. */
  public String text() {
    return String.valueOf(getMessage());
  }
}
