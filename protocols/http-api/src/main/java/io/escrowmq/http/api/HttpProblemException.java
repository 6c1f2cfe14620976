package io.escrowmq.http.api;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.protocol.http.Undecided;

/**
 * Thrown to reject an HTTP request. The REST API and the HTTP protocol both send it as problem+json
 * (RFC 9457).
 */
public class HttpProblemException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int statusCode;
  private final String code;
  private final String hint;

  /**
   * Creates the exception.
   *
   * @param code a stable, machine-readable code
   * @param message the error and its cause
   * @param hint the remedy
   */
  public HttpProblemException(int statusCode, String code, String message, String hint) {
    super(message, null, false, false);
    this.statusCode = statusCode;
    this.code = code;
    this.hint = hint;
  }

  /** Creates the error for a decision that conflicts with the transaction's state. */
  HttpProblemException(Undecided why) {
    this(409, why.code(), why.detail(), why.hint());
  }

  /** Returns the error for a parameter, member or header with an invalid value. */
  public static HttpProblemException invalid(String message, String hint) {
    return new HttpProblemException(400, "INVALID_PARAMETER", message, hint);
  }

  /** Returns the error for a request that lacks a member or a parameter. */
  public static HttpProblemException missing(String name) {
    return invalid("The request has no '" + name + "'", JsonRequests.HINT);
  }

  public int statusCode() {
    return statusCode;
  }

  public String code() {
    return code;
  }

  /**
   * Returns the exception's message as valid Unicode. The message may quote the request, so
   * unpaired surrogates are replaced with {@code ?}.
   */
  public String detail() {
    return new String(String.valueOf(getMessage()).getBytes(UTF_8), UTF_8);
  }

  public String hint() {
    return hint;
  }
}
