package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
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
}
