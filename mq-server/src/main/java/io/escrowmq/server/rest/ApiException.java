package io.escrowmq.server.rest;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.spi.storage.OwnCommand;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import org.springframework.http.HttpStatus;
import tools.jackson.databind.json.JsonMapper;

/** A refusal of the REST API itself. */
public final class ApiException extends HttpProblemException {

  /** Of an error as problem+json (RFC 9457). */
  static final String TYPE = "application/problem+json";

  private static final long serialVersionUID = 1L;
  private static final JsonMapper JSON = new JsonMapper();

  /** With a code that is stable, for programs, and a hint that says what to do next. */
  public ApiException(HttpStatus status, String code, String message, String hint) {
    super(status.value(), code, message, OwnCommand.in(hint));
  }

  /** What was asked means nothing. */
  public static ApiException invalid(String message, String hint) {
    return new ApiException(HttpStatus.BAD_REQUEST, "INVALID_PARAMETER", message, hint);
  }

  /** What was asked does not go with how things are. */
  public static ApiException conflict(String code, String message, String hint) {
    return new ApiException(HttpStatus.CONFLICT, code, message, hint);
  }

  /** What was asked about is not there. */
  public static ApiException notFound(String code, String message, String hint) {
    return new ApiException(HttpStatus.NOT_FOUND, code, message, hint);
  }

  HttpStatus status() {
    return HttpStatus.valueOf(statusCode());
  }

  String json() {
    return JSON.writeValueAsString(
        Map.of("status", statusCode(), "code", code(), "detail", detail(), "hint", hint()));
  }

  /** Where a filter answers instead of a controller. */
  public void write(HttpServletResponse response) throws IOException {
    response.setStatus(statusCode());
    response.setContentType(TYPE);
    response.getOutputStream().write(json().getBytes(StandardCharsets.UTF_8));
  }
}
