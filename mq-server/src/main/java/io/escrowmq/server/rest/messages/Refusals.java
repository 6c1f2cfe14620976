package io.escrowmq.server.rest.messages;

import io.escrowmq.server.rest.ApiException;
import org.jspecify.annotations.Nullable;

/**
 * Validates the parameters of requests about messages, so that all routes report errors the same way.
 */
final class Refusals {

  static final int MOST_ENTRIES = 500;
  private static final int USUAL_ENTRIES = 50;

  private Refusals() {}

  static ApiException invalid(String text) {
    return ApiException.invalid(text, "docs/operating/messages.md has an example of each request.");
  }

  /**
   * Returns the validated page size, 1 to 500.
   */
  static int limit(@Nullable Integer wanted) {
    int limit = wanted == null ? USUAL_ENTRIES : wanted;
    if (limit < 1 || limit > MOST_ENTRIES) {
      throw invalid("'limit' is 1 to " + MOST_ENTRIES + ", not " + limit);
    }
    return limit;
  }

  /**
   * Rejects a negative queue number or offset.
   */
  static void checkPlace(int queue, long offset) {
    if (queue < 0 || offset < 0) {
      throw invalid(
          "Queues and offsets begin at 0; there is no queue " + queue + " offset " + offset);
    }
  }
}
