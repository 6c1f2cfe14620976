package io.escrowmq.protocol.http;

import io.escrowmq.http.api.ContentType;
import io.escrowmq.protocol.http.content.ContentEncoding;
import io.escrowmq.protocol.http.content.StructuredEvent;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.spi.protocol.SendServices.SendKey;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Map;
import java.util.Optional;

/**
 * A routed request, without its body.
 *
 * @param route the matching route
 * @param pathVariables the path variables by name
 * @param queryParameters the query parameters
 * @param headers the request's headers, which nothing modifies
 * @param key the idempotency key, if the client sent one
 */
record RoutedRequest(
    HttpRoute route,
    Map<String, String> pathVariables,
    QueryParameters queryParameters,
    HttpCaller caller,
    HttpHeaders headers,
    Optional<SendKey> key) {

  /** Returns a path variable that the route defines. */
  String pathVariable(String part) {
    return pathVariables.getOrDefault(part, "");
  }

  ContentType contentType() {
    return ContentType.of(headers.get(HttpHeaderNames.CONTENT_TYPE));
  }

  /**
   * Returns whether the request can be handled on the event loop: the route does not block, and the
   * body needs neither decompression nor parsing as a CloudEvent.
   */
  boolean runsOnEventLoop() {
    return route.kind() == HttpRoute.Kind.NON_BLOCKING
        && ContentEncoding.of(headers).isEmpty()
        && !StructuredEvent.isDeclaredBy(contentType());
  }
}
