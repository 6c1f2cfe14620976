package io.escrowmq.server.testing;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The failures that a test has planned for upcoming requests. Thread-safe. */
final class PlannedFailures {

  /** The kinds of requests that can fail, identified by the names of the broker's methods. */
  private enum Request {
    /** A message is rejected permanently, so clients do not retry it. */
    SEND(ErrorCode.MESSAGE_ILLEGAL),
    /** A commit or rollback does not reach the broker. */
    DECISION(ErrorCode.NOT_SERVING);

    private final ErrorCode code;

    Request(ErrorCode code) {
      this.code = code;
    }

    static Optional<Request> of(String method) {
      return switch (method) {
        case "send", "sendBatch", "add" -> Optional.of(SEND);
        case "end" -> Optional.of(DECISION);
        default -> Optional.empty();
      };
    }
  }

  private final Map<Request, Integer> left = new EnumMap<>(Request.class);

  /** Makes the next {@code times} requests of the kind {@code send} or {@code decision} fail. */
  synchronized void plan(String request, int times) {
    left.put(Request.valueOf(request.toUpperCase(Locale.ROOT)), times);
  }

  /** Returns the exception for a call of the method, if the call is to fail. */
  synchronized Optional<BrokerException> next(String method) {
    return Request.of(method).filter(request -> left.getOrDefault(request, 0) > 0).map(this::fail);
  }

  private BrokerException fail(Request request) {
    left.merge(request, -1, Integer::sum);
    return new BrokerException(
        request.code, "the test injected a failure into this request", "See failNext in the test.");
  }
}
