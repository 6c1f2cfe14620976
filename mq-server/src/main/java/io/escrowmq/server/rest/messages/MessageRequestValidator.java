package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.ApiException;
import org.jspecify.annotations.Nullable;

/**
 * Validates the parameters of requests about messages, so that all routes report errors the same
 * way.
 */
final class MessageRequestValidator {

  static final int MAX_LIMIT = 500;
  private static final int DEFAULT_LIMIT = 50;

  private MessageRequestValidator() {}

  static ApiException invalid(String text) {
    return ApiException.invalid(text, "docs/operating/messages.md has an example of each request.");
  }

  /** Returns the validated page size, 1 to 500. */
  static int limit(@Nullable Integer requested) {
    int limit = requested == null ? DEFAULT_LIMIT : requested;
    if (limit < 1 || limit > MAX_LIMIT) {
      throw invalid("'limit' must be from 1 to " + MAX_LIMIT + ", not " + limit);
    }
    return limit;
  }

  /** Rejects a negative queue number or offset. */
  static void checkQueueAndOffset(int queue, long offset) {
    if (queue < 0 || offset < 0) {
      throw invalid(
          "Queue numbers and offsets must not be negative: queue " + queue + ", offset " + offset);
    }
  }
}
