package io.escrowmq.protocol.remoting.wire;

/**
 * The encoding of a frame's header, given by the high byte of the frame's second word. A response
 * must use the encoding of its request, because a client that is not configured for the binary form
 * reads only JSON (Apache RocketMQ remoting protocol).
 */
public enum HeaderEncoding {
  /** A JSON object; the default of official clients. */
  JSON(0),
  /** Fixed fields followed by length-prefixed text and a length-prefixed map. */
  BINARY(1);

  private final int code;

  HeaderEncoding(int code) {
    this.code = code;
  }

  /** Returns the number in the high byte of the header length word. */
  public int code() {
    return code;
  }

  /**
   * Returns the encoding for a number read from the wire.
   *
   * @throws ProtocolException if no encoding has that number
   */
  public static HeaderEncoding of(int code) {
    return switch (code) {
      case 0 -> JSON;
      case 1 -> BINARY;
      default ->
          throw new ProtocolException(
              ProtocolException.Fault.BAD_FRAME,
              "the frame declares header encoding "
                  + code
                  + ", but only 0 (JSON) and 1 (binary) exist");
    };
  }
}
