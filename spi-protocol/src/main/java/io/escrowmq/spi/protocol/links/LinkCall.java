package io.escrowmq.spi.protocol.links;

import io.escrowmq.spi.storage.Internal;

/**
 * The requests that one site sends to another; {@code docs/internals/formats/links.md} has their
 * bodies.
 */
@Internal
public enum LinkCall {
  DESCRIBE(30_010),
  OPEN(30_011),
  READ(30_012),
  STORE(30_013),
  POSITIONS(30_014),
  REPORT(30_015),
  FIND(30_017);

  private final int code;

  LinkCall(int code) {
    this.code = code;
  }

  /** Returns the request code in the remoting protocol. */
  public int code() {
    return code;
  }

  /** Returns the call with this request code, or throws {@link IllegalArgumentException}. */
  public static LinkCall ofCode(int code) {
    for (LinkCall call : values()) {
      if (call.code == code) {
        return call;
      }
    }
    throw new IllegalArgumentException(code + " is not the code of a link request");
  }
}
