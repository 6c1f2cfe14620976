package io.escrowmq.spi.protocol.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.regex.Pattern;

/**
 * The error with which a client call was rejected.
 *
 * @param reason the messages of the exception and its causes
 */
record RejectedCall(String reason) {

  /**
   * Matches the exceptions with which clients report that no response came. A DTLS handshake
   * timeout does not match, because it is the only sign of a wrong key: the server silently
   * discards records made with such a key (RFC 6347, section 4.1.2.7).
   */
  private static final Pattern TIMEOUT =
      Pattern.compile("(?<!DtlsHandshake)Timeout\\w*Exception|DEADLINE_EXCEEDED|timed out");

  /** A client call. */
  @FunctionalInterface
  interface Call {
    void make() throws Exception;
  }

  /**
   * Makes a call that must fail because the server refuses it, not because the client times out.
   */
  static RejectedCall of(String what, Call call) {
    Exception refused = failureOf(what, call);
    for (Throwable cause = refused; cause != null; cause = cause.getCause()) {
      assertThat(cause.toString()).as("refusal of %s", what).doesNotContainPattern(TIMEOUT);
    }
    return new RejectedCall(reason(refused));
  }

  private static Exception failureOf(String what, Call call) {
    try {
      call.make();
    } catch (Exception e) {
      return e;
    }
    throw new AssertionError("expected a rejection of " + what);
  }

  private static String reason(Throwable failure) {
    StringBuilder reason = new StringBuilder();
    for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
      reason.append(cause.getMessage()).append('\n');
    }
    return reason.toString();
  }
}
