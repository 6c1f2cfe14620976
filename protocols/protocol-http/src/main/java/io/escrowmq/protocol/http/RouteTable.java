package io.escrowmq.protocol.http;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.netty.handler.codec.http.HttpHeaders;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/** Matches requests to routes. Immutable. */
final class RouteTable {

  private static final int MAX_SEGMENTS = 16;

  private final List<HttpRoute> routes;
  private final Set<String> publicPaths;

  RouteTable(List<HttpRoute> routes) {
    this.routes = List.copyOf(routes);
    this.publicPaths =
        routes.stream()
            .filter(route -> route.kind() == HttpRoute.Kind.PUBLIC)
            .map(route -> String.join("/", route.segments()))
            .collect(Collectors.toUnmodifiableSet());
  }

  /**
   * Finds the route that matches a request.
   *
   * @param address the request target: path and query string, optionally preceded by scheme and
   *     host
   * @throws HttpProblemException if there is no such route, or the route does not accept the
   *     request's idempotency key
   */
  RoutedRequest find(String method, String address, HttpHeaders headers, HttpCaller caller) {
    String target = withoutServer(address);
    int end = target.indexOf('?');
    String path = end < 0 ? target : target.substring(0, end);
    QueryParameters queryParameters =
        QueryParameters.parse(end < 0 ? "" : target.substring(end + 1));
    List<String> segments = segments(path);
    TreeSet<String> methods = new TreeSet<>();
    for (HttpRoute route : routes) {
      Optional<Map<String, String>> names = route.match(segments);
      if (names.isPresent() && !route.method().equals(method)) {
        methods.add(route.method());
      } else if (names.isPresent()
          && (route.parameter().isEmpty() || queryParameters.has(route.parameter()))) {
        queryParameters.refusePreview();
        return new RoutedRequest(
            route,
            names.get(),
            queryParameters,
            caller,
            headers,
            IdempotencyKeyHeader.of(headers, route));
      }
    }
    throw methods.isEmpty() ? unknown(path) : otherMethod(method, methods);
  }

  List<HttpRoute> routes() {
    return routes;
  }

  /** Returns whether the request target is the path of a route that needs no login. */
  boolean isPublic(String address) {
    String target = withoutServer(address);
    int end = target.indexOf('?');
    return publicPaths.contains(end < 0 ? target : target.substring(0, end));
  }

  private static List<String> segments(String path) {
    return Arrays.stream(path.split("/", MAX_SEGMENTS))
        .map(step -> QueryParameters.decode(step, false))
        .toList();
  }

  /**
   * Strips the scheme and host. Clients send an absolute URL when they treat the server as a proxy.
   */
  private static String withoutServer(String address) {
    if (address.startsWith("/")) {
      return address;
    }
    int server = address.indexOf("://");
    int path = server < 0 ? -1 : address.indexOf('/', server + 3);
    return path < 0 ? address : address.substring(path);
  }

  private static HttpRequestException unknown(String path) {
    return new HttpRequestException(
        404,
        "NO_SUCH_ROUTE",
        "No route matches the path " + path.substring(0, Math.min(path.length(), 200)),
        "See docs/reference/http.md for the routes of this port. The REST API for operators is on a"
            + " different port.");
  }

  private static HttpRequestException otherMethod(String method, Set<String> methods) {
    String allowed = String.join(", ", methods);
    return new HttpRequestException(
            405,
            "METHOD_NOT_ALLOWED",
            "This route does not support the method " + method,
            "Use " + allowed + ".")
        .with("Allow", allowed);
  }
}
