package io.escrowmq.protocol.http;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * An operation that clients can request.
 *
 * @param segments the path segments; those in braces are variables
 * @param parameter a query parameter that distinguishes this route from another with the same path;
 *     empty if the route needs no such parameter
 * @param takesKey whether the route accepts an {@link IdempotencyKeyHeader}
 * @param needsQuotaSlot whether the connection counts against the user's quota of connections
 */
record HttpRoute(
    String method,
    List<String> segments,
    String parameter,
    Kind kind,
    Handler handler,
    boolean takesKey,
    boolean needsQuotaSlot) {

  /** Where and how a request is handled. */
  enum Kind {
    /** On the event loop, without blocking. */
    NON_BLOCKING,
    /** On a virtual thread, for any client: without a login, and under any host name. */
    PUBLIC,
    /** On a virtual thread, for requests that read the store or parse much JSON. */
    BLOCKING,
    /**
     * Started on a virtual thread, and without a response timeout, for requests that wait for
     * messages.
     */
    LONG_POLL
  }

  /** Handles requests. A thrown exception is sent to the client as an error. */
  @FunctionalInterface
  interface Handler {

    /**
     * Returns the response.
     *
     * @param body valid only during this call
     */
    CompletionStage<RouteResponse> handle(RoutedRequest request, ByteBuffer body);
  }

  static HttpRoute of(String method, String path, Kind kind, Handler handler) {
    int end = path.indexOf('?');
    return new HttpRoute(
        method,
        List.of((end < 0 ? path : path.substring(0, end)).split("/", -1)),
        end < 0 ? "" : path.substring(end + 1),
        kind,
        handler,
        false,
        false);
  }

  /** Returns a copy that accepts an idempotency key. */
  HttpRoute withKey() {
    return new HttpRoute(method, segments, parameter, kind, handler, true, needsQuotaSlot);
  }

  /**
   * Returns a copy whose connections count against the user's connection quota. For routes that
   * send or receive messages.
   */
  HttpRoute withQuotaSlot() {
    return new HttpRoute(method, segments, parameter, kind, handler, takesKey, true);
  }

  /** Returns the path variables, if the path matches this route. */
  Optional<Map<String, String>> match(List<String> path) {
    if (path.size() != segments.size()) {
      return Optional.empty();
    }
    Map<String, String> names = new HashMap<>();
    for (int i = 0; i < path.size(); i++) {
      String segment = segments.get(i);
      if (segment.startsWith("{") && !path.get(i).isEmpty()) {
        names.put(segment.substring(1, segment.length() - 1), path.get(i));
      } else if (!segment.equals(path.get(i))) {
        return Optional.empty();
      }
    }
    return Optional.of(names);
  }
}
