package io.escrowmq.protocol.http;

import io.escrowmq.spi.protocol.SendServices.SendKey;
import java.util.Map;
import java.util.Optional;

/**
 * A routed request, without its body.
 *
 * @param route the matching route
 * @param pathVariables the path variables by name
 * @param queryParameters the query parameters
 * @param key the idempotency key, if the client sent one
 */
record RoutedRequest(
    HttpRoute route,
    Map<String, String> pathVariables,
    QueryParameters queryParameters,
    HttpCaller caller,
    Optional<SendKey> key) {

  /** Returns a path variable that the route defines. */
  String pathVariable(String part) {
    return pathVariables.getOrDefault(part, "");
  }

  /** Returns a copy with the given key. */
  RoutedRequest with(Optional<SendKey> other) {
    return new RoutedRequest(route, pathVariables, queryParameters, caller, other);
  }
}
