package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.List;
import java.util.Optional;

/**
 * Parses the header with which a client marks a request as a possible retry (source: IETF draft
 * "The Idempotency-Key HTTP Header Field"). Stateless.
 */
final class IdempotencyKeyHeader {

  private static final String HEADER = "Idempotency-Key";

  private IdempotencyKeyHeader() {}

  /**
   * Returns the request's idempotency key, if it has one.
   *
   * @throws HttpProblemException if the key is invalid, or the route does not support keys
   */
  static Optional<SendKey> of(HttpHeaders headers, HttpRoute route) {
    List<String> all = headers.getAll(HEADER);
    if (all.isEmpty()) {
      return Optional.empty();
    }
    if (!route.takesKey()) {
      throw HttpProblemException.invalid(
          "Only requests that send messages can have an "
              + HEADER
              + "; the request was not processed",
          "Omit the header: transaction, receipt and decision requests can be retried"
              + " without it.");
    }
    String text = all.getFirst().strip();
    if (all.size() > 1 || !text.chars().allMatch(it -> it >= ' ' && it <= '~')) {
      throw HttpProblemException.invalid(
          "The "
              + HEADER
              + " header occurs more than once, or has characters that are not printable ASCII",
          "Send a single key, for example a UUID.");
    }
    return Optional.of(SendKey.of(unquote(text)));
  }

  /**
   * Removes the quotes and escapes, if there are any. The draft requires a quoted string with
   * backslash escapes, but most clients send the key unquoted.
   */
  private static String unquote(String text) {
    boolean quoted = text.length() > 1 && text.startsWith("\"") && text.endsWith("\"");
    return quoted ? text.substring(1, text.length() - 1).replaceAll("\\\\(.)", "$1") : text;
  }
}
