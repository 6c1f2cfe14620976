package io.escrowmq.server.rest.forwarding;

import io.escrowmq.server.rest.RestCaller;
import jakarta.servlet.http.HttpServletRequest;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.springframework.http.HttpHeaders;
import org.springframework.http.MediaType;
import org.springframework.web.filter.OncePerRequestFilter;

/**
 * Serves a path that only the servers of a cluster call. Only requests that {@link
 * ForwardedRequestFilter} has verified reach the subclass. The path is no route of the API, so no
 * server signs a client's request for it.
 */
abstract class InternalRouteFilter extends OncePerRequestFilter {
  private final String path;

  InternalRouteFilter(String path) {
    this.path = path;
  }

  /** Returns a request to another server. The value travels in the query, which is signed. */
  final PeerRequest requestWith(String parameter, String value, Duration timeout) {
    return new PeerRequest(
        "POST",
        getServletContext().getContextPath() + path,
        Map.of(parameter, List.of(value)),
        Map.of(HttpHeaders.CONTENT_TYPE, MediaType.APPLICATION_JSON_VALUE),
        InetAddress.getLoopbackAddress().getHostAddress(),
        timeout);
  }

  @Override
  protected final boolean shouldNotFilter(HttpServletRequest request) {
    return !request.getRequestURI().equals(request.getContextPath() + path)
        || !Boolean.TRUE.equals(request.getAttribute(RestCaller.FROM_PEER));
  }
}
