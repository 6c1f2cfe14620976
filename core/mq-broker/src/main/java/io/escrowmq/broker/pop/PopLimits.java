package io.escrowmq.broker.pop;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.settings.BrokerSettings;
import io.escrowmq.spi.protocol.PopRequest;
import io.escrowmq.spi.protocol.readers.ReaderOptions;

/** Validates POP requests, and limits the number of messages in a response. Stateless. */
final class PopLimits {
  /**
   * The maximum number of messages in one response, which is more than any official client
   * requests.
   */
  private static final int MAX_MESSAGES = 256;

  private PopLimits() {}

  static void check(PopRequest request, int readQueues) {
    check(request.reader());
    if (request.queue() != PopRequest.ANY_QUEUE
        && (request.queue() < 0 || request.queue() >= readQueues)) {
      throw BrokerExceptions.invalidParameter(
          "topic %s has no read queue %s, only 0 to %s"
              .formatted(request.topic(), Math.max(0, request.queue()), readQueues - 1),
          "Fetch the route of the topic again.");
    }
    if (request.maxMessages() < 1 || request.invisibleMs() < 1) {
      throw BrokerExceptions.invalidParameter(
          "invalid POP request for %s messages with an invisible time of %s ms"
              .formatted(request.maxMessages(), request.invisibleMs()),
          "Request at least one message and an invisible time of at least one millisecond.");
    }
    if (request.attemptId().length() > PopRequest.MAX_ATTEMPT_ID_LENGTH) {
      throw BrokerExceptions.invalidParameter(
          "the attempt id is too long: " + request.attemptId().length() + " characters",
          "Use at most " + PopRequest.MAX_ATTEMPT_ID_LENGTH + ".");
    }
  }

  static void check(ReaderOptions reader) {
    if (reader.id().length() > ReaderOptions.MAX_ID_LENGTH) {
      throw BrokerExceptions.invalidParameter(
          "the reader's id is too long: " + reader.id().length() + " characters",
          "Use at most " + ReaderOptions.MAX_ID_LENGTH + ".");
    }
  }

  static void checkInvisibleTime(long invisibleMs) {
    if (invisibleMs < 0) {
      throw BrokerExceptions.invalidParameter(
          "the invisible time must not be negative: " + invisibleMs + " ms", "Use 0 or more.");
    }
  }

  /** Without retries, each delivery is a last attempt, and needs a response of its own. */
  static int maxMessages(PopRequest request, BrokerSettings.Limits limits, int maxRetries) {
    int max = Math.min(request.maxMessages(), Math.min(MAX_MESSAGES, limits.maxPullMessages()));
    return maxRetries > 0
        ? max
        : switch (request.batching()) {
          case PREFETCHED -> max;
          case WHOLE -> 1;
          case APPENDED -> 0;
        };
  }
}
