package io.escrowmq.protocol.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.net.StageFailures;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.http.Statuses;
import io.escrowmq.spi.storage.StorageException;
import io.netty.handler.codec.http.HttpRequest;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Converts failures to problem+json responses (RFC 9457) with {@code code} and {@code hint}.
 * Stateless.
 */
final class ProblemResponses {

  private static final Logger LOG = LoggerFactory.getLogger(ProblemResponses.class);

  static final String TYPE = "application/problem+json";
  private static final Map<String, String> RETRY_SOON = Map.of("Retry-After", "1");

  private ProblemResponses() {}

  /** The error that is sent to the client. */
  record Problem(int status, String code, String detail, String hint) {}

  static RouteResponse toResponse(Throwable failure) {
    Throwable cause = StageFailures.causeOf(failure);
    Problem problem = of(cause);
    return RouteResponse.json(problem.status(), TYPE, problem, headers(cause));
  }

  /**
   * Returns the error response in the format that clients of the route expect.
   *
   * @param nowMs milliseconds since the epoch
   */
  static RouteResponse toResponse(Throwable failure, HttpRequest head, long nowMs) {
    return AlibabaRoutes.isFor(head)
        ? AlibabaResponses.refusal(of(failure), nowMs)
        : toResponse(failure);
  }

  /** Describes a failure, for the server that has relayed the request. */
  static HttpProblemException toException(Throwable failure) {
    Problem problem = of(failure);
    return new HttpProblemException(
        problem.status(), problem.code(), problem.detail(), problem.hint());
  }

  /** Describes a failure, for embedding in a larger response. */
  static Problem of(Throwable failure) {
    return switch (StageFailures.causeOf(failure)) {
      case HttpProblemException it ->
          new Problem(it.statusCode(), it.code(), it.detail(), it.hint());
      case BrokerException it ->
          new Problem(Statuses.of(it.code()), it.code().name(), text(it), it.remedy());
      case StorageException it ->
          new Problem(
              it.kind() == StorageException.Kind.USER ? 400 : 503,
              "STORE_" + it.kind(),
              text(it),
              it.remedy());
      case TimeoutException _ ->
          new Problem(
              503,
              "OUTCOME_UNKNOWN",
              "The store did not respond in time: the request may have been carried out, or"
                  + " may still be",
              "It is safe to retry transaction, receipt and decision requests, and sends"
                  + " with an Idempotency-Key. Any other message that is sent again may arrive"
                  + " twice.");
      default -> {
        LOG.error("A request failed inside the server", failure);
        yield new Problem(
            500,
            "INTERNAL",
            "The request failed inside the server; its outcome is unknown",
            "The server's log has the details.");
      }
    };
  }

  private static Map<String, String> headers(Throwable cause) {
    return switch (cause) {
      case HttpRequestException it -> it.headers();
      case BrokerException it when it.code().kind() == ErrorCode.Kind.RETRIABLE -> RETRY_SOON;
      default -> Map.of();
    };
  }

  /**
   * Returns the failure's message with unpaired surrogates replaced. The message may quote client
   * input, and JSON cannot contain such characters.
   */
  private static String text(Throwable failure) {
    String text = Objects.requireNonNullElse(failure.getMessage(), failure.toString());
    return new String(text.getBytes(UTF_8), UTF_8);
  }
}
