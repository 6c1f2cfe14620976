package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.SendServices.SendKey;
import java.util.Map;
import java.util.Optional;

/**
 * A routed request, without its body.
 * @param route the matching route
 * @param names the path variables by name
 * @param query the query parameters
 * @param key the idempotency key, if the client sent one
 */
record Request(
    Route route, Map<String, String> names, Query query, HttpCaller caller, Optional<SendKey> key) {

  /**
   * Returns a path variable that the route defines.
   */
  String name(String part) {
    return names.getOrDefault(part, "");
  }

  /**
   * Returns a copy with the given key.
   */
  Request with(Optional<SendKey> other) {
    return new Request(route, names, query, caller, other);
  }
}
