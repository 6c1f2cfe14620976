package io.escrowmq.server.rest;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.http.Statuses;
import io.escrowmq.spi.storage.StorageException;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.http.HttpStatusCode;
import org.springframework.http.ProblemDetail;
import org.springframework.http.ResponseEntity;
import org.springframework.http.converter.HttpMessageNotReadableException;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.RestControllerAdvice;
import org.springframework.web.context.request.WebRequest;
import org.springframework.web.servlet.mvc.method.annotation.ResponseEntityExceptionHandler;
import tools.jackson.core.JacksonException;

/** Renders every error as problem+json (RFC 9457) with {@code code} and {@code hint}. */
@RestControllerAdvice
public final class ApiExceptionHandler extends ResponseEntityExceptionHandler {

  private static final Logger log = LoggerFactory.getLogger(ApiExceptionHandler.class);

  @ExceptionHandler
  ProblemDetail broker(BrokerException e) {
    return problem(status(e.code()), e.code().name(), text(e), e.remedy());
  }

  @ExceptionHandler
  ProblemDetail storage(StorageException e) {
    HttpStatus status =
        e.kind() == StorageException.Kind.USER
            ? HttpStatus.BAD_REQUEST
            : HttpStatus.SERVICE_UNAVAILABLE;
    return problem(status, "STORE_" + e.kind(), text(e), e.remedy());
  }

  @ExceptionHandler
  ProblemDetail api(HttpProblemException e) {
    return problem(e);
  }

  @ExceptionHandler
  ProblemDetail unexpected(RuntimeException e) {
    log.error("request failed", e);
    return problem(
        HttpStatus.INTERNAL_SERVER_ERROR,
        "INTERNAL",
        "The request failed: " + e.getClass().getSimpleName(),
        "The server's log has the details.");
  }

  @Override
  protected @Nullable ResponseEntity<Object> handleHttpMessageNotReadable(
      HttpMessageNotReadableException e,
      HttpHeaders headers,
      HttpStatusCode status,
      WebRequest request) {
    if (e.getCause() != null && !(e.getCause() instanceof JacksonException)) {
      return super.handleHttpMessageNotReadable(e, headers, status, request);
    }
    ProblemDetail problem = problem(JsonRequests.refusal((JacksonException) e.getCause()));
    return ResponseEntity.status(status).headers(headers).body(problem);
  }

  @Override
  protected ResponseEntity<Object> createResponseEntity(
      @Nullable Object body, HttpHeaders headers, HttpStatusCode status, WebRequest request) {
    if (body instanceof ProblemDetail problem) {
      problem.setProperty("code", "INVALID_REQUEST");
      problem.setProperty(
          "hint", "docs/reference/rest.md and GET /api/v1/openapi.json describe the API.");
    }
    return super.createResponseEntity(body, headers, status, request);
  }

  public static ProblemDetail problem(HttpProblemException e) {
    return problem(HttpStatus.valueOf(e.statusCode()), e.code(), e.detail(), e.hint());
  }

  private static ProblemDetail problem(HttpStatus status, String code, String text, String hint) {
    ProblemDetail problem = ProblemDetail.forStatusAndDetail(status, text);
    problem.setProperty("code", code);
    problem.setProperty("hint", hint);
    return problem;
  }

  static HttpStatus status(ErrorCode code) {
    return HttpStatus.valueOf(Statuses.of(code));
  }

  private static String text(Exception e) {
    return Objects.requireNonNullElse(e.getMessage(), e.toString());
  }
}
