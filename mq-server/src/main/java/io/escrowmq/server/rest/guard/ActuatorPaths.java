package io.escrowmq.server.rest.guard;

import io.escrowmq.server.ServerAddresses;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/**
 * Locates the health and metrics endpoints. They are under {@code /actuator} on the REST API's
 * port, unless {@code management.endpoints.web.base-path} or {@code management.server.port} moves
 * them.
 */
@Component
final class ActuatorPaths {

  static final String DEFAULT_BASE_PATH = "/actuator";
  private static final String HEALTH = "/health";
  static final String DEFAULT_HEALTH_PATH = DEFAULT_BASE_PATH + HEALTH;

  private final ServerAddresses addresses;
  private final String base;

  ActuatorPaths(
      ServerAddresses addresses,
      @Value("${management.endpoints.web.base-path:" + DEFAULT_BASE_PATH + "}") String base) {
    this.addresses = addresses;
    this.base = base.endsWith("/") ? base.substring(0, base.length() - 1) : base;
  }

  /**
   * Returns the path that the request would have if the endpoints were in their default location.
   */
  String normalizedPath(HttpServletRequest request) {
    String path = request.getServletPath();
    boolean separatePort = addresses.isManagement(request.getLocalPort());
    if (isUnder(base, path) && (separatePort || !base.isEmpty() || isUnder(HEALTH, path))) {
      return DEFAULT_BASE_PATH + path.substring(base.length());
    }
    return separatePort ? DEFAULT_BASE_PATH + path : path;
  }

  /** Whether the path equals the prefix or lies below it. */
  static boolean isUnder(String prefix, String path) {
    return path.equals(prefix) || path.startsWith(prefix + "/");
  }
}
