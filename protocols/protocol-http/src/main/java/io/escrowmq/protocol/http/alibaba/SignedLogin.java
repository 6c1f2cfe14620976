package io.escrowmq.protocol.http.alibaba;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import io.netty.handler.codec.http.HttpRequest;
import java.security.MessageDigest;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Authenticates a request by a signature over its URL and some headers: {@code Authorization: MQ
 * user:signature}. The signature does not cover the body, and is valid for that one request only.
 *
 * @param signature in Base64
 * @param signed the signed text, with one character per byte
 */
public record SignedLogin(String name, String signature, String signed) {

  /**
   * The placeholder that a connection caches as its last Authorization header after a signed
   * request. A real header cannot contain a line break, so no later request matches the cache, and
   * each signature is verified.
   */
  public static final String NO_HEADER = "\n";

  private static final String SCHEME = "MQ ";
  private static final String ALGORITHM = "HmacSHA1";
  private static final String OWN_HEADERS = "x-mq-";
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(15);

  /**
   * Parses the signature of a request; empty if the request is unsigned.
   *
   * @param nowMs milliseconds since the epoch
   * @throws BrokerException if the request's date is invalid or too far from the current time
   */
  public static Optional<SignedLogin> of(HttpRequest head, long nowMs) {
    String header = head.headers().get(HttpHeaderNames.AUTHORIZATION, "");
    int colon = header.lastIndexOf(':');
    if (!header.startsWith(SCHEME) || colon < 0) {
      return Optional.empty();
    }
    checkDate(head.headers().get(HttpHeaderNames.DATE, ""), nowMs);
    return Optional.of(
        new SignedLogin(
            header.substring(SCHEME.length(), colon), header.substring(colon + 1), signed(head)));
  }

  /** Limits the time in which an intercepted request can be replayed. */
  private static void checkDate(String date, long nowMs) {
    try {
      Instant signedAt = Instant.from(DateTimeFormatter.RFC_1123_DATE_TIME.parse(date));
      if (Math.abs(nowMs - signedAt.toEpochMilli()) <= MAX_CLOCK_SKEW.toMillis()) {
        return;
      }
    } catch (DateTimeException e) {
      throw invalidDate("its Date header is not a valid date");
    }
    throw invalidDate(
        "it was signed at " + date + ", but the server's time is " + Instant.ofEpochMilli(nowMs));
  }

  private static BrokerException invalidDate(String reason) {
    return new BrokerException(
        ErrorCode.NO_PERMISSION,
        "The request's signature is not accepted: " + reason,
        "Synchronize the clocks of client and server; they may differ by up to "
            + MAX_CLOCK_SKEW.toMinutes()
            + " minutes.");
  }

  private static String signed(HttpRequest head) {
    HttpHeaders headers = head.headers();
    Map<String, String> own = new TreeMap<>();
    for (String name : headers.names()) {
      String lower = name.toLowerCase(Locale.ROOT);
      if (lower.startsWith(OWN_HEADERS)) {
        own.put(lower, headers.get(name, ""));
      }
    }
    StringBuilder text = new StringBuilder();
    text.append(head.method().name()).append('\n');
    text.append(headers.get(HttpHeaderNames.CONTENT_MD5, "")).append('\n');
    text.append(headers.get(HttpHeaderNames.CONTENT_TYPE, "")).append('\n');
    text.append(headers.get(HttpHeaderNames.DATE, "")).append('\n');
    own.forEach((name, value) -> text.append(name).append(':').append(value).append('\n'));
    return text.append(head.uri()).toString();
  }

  /** Returns the named user, if the signature is that user's. */
  public Optional<Principal> user(Authority authority) {
    return authority.principal(name).filter(Principal::canSign).filter(this::isSignedBy);
  }

  boolean isSignedBy(Principal user) {
    byte[] expected = user.newMac(ALGORITHM).doFinal(signed.getBytes(ISO_8859_1));
    return MessageDigest.isEqual(
        Base64.getEncoder().encode(expected), signature.getBytes(ISO_8859_1));
  }
}
