package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import java.util.HashMap;
import java.util.Map;

/** A request that the HTTP layer itself rejects. */
final class HttpRequestException extends HttpProblemException {

  private static final long serialVersionUID = 1L;

  private final Map<String, String> headers = new HashMap<>();

  HttpRequestException(int status, String code, String message, String hint) {
    super(status, code, message, hint);
  }

  /** Adds a response header, and returns this exception. */
  HttpRequestException with(String header, String value) {
    headers.put(header, value);
    return this;
  }

  Map<String, String> headers() {
    return headers;
  }

  /** Returns the error for a request that the client should retry after a second. */
  static HttpRequestException overloaded(String message, String hint) {
    return new HttpRequestException(429, "OVERLOADED", message, hint).with("Retry-After", "1");
  }

  /** Returns the error for a request that the HTTP decoder rejected. */
  static HttpRequestException malformed(Throwable cause, String reason) {
    return switch (cause) {
      case TooLongHttpLineException _ -> unreadable(414, "its request line is too long");
      case TooLongHttpHeaderException _ -> unreadable(431, "its headers are too long");
      default -> unreadable(400, reason);
    };
  }

  private static HttpRequestException unreadable(int status, String reason) {
    return new HttpRequestException(
        status,
        "INVALID_REQUEST",
        "The request cannot be read: " + reason,
        "The request line and the headers are each limited to 16 KiB. Send longer values in"
            + " a JSON body.");
  }
}
