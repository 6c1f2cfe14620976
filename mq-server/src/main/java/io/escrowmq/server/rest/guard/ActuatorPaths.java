package io.escrowmq.server.rest.guard;

import io.escrowmq.server.ServerAddresses;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;

/**
 * Locates the health and metrics endpoints. They are under {@code /actuator} on the REST API's port, unless {@code management.endpoints.web.base-path} or {@code management.server.port} moves them.
 */
@Component
final class ActuatorPaths {

  static final String USUAL = "/actuator";
  private static final String HEALTH = "/health";
  static final String USUAL_HEALTH = USUAL + HEALTH;

  private final ServerAddresses addresses;
  private final String base;

  ActuatorPaths(
      ServerAddresses addresses,
      @Value("${management.endpoints.web.base-path:" + USUAL + "}") String base) {
    this.addresses = addresses;
    this.base = base.endsWith("/") ? base.substring(0, base.length() - 1) : base;
  }

  /**
   * Returns the path that the request would have if the endpoints were in their default location.
   */
  String usual(HttpServletRequest request) {
    String path = request.getServletPath();
    boolean apart = addresses.isManagement(request.getLocalPort());
    if (isIn(base, path) && (apart || !base.isEmpty() || isIn(HEALTH, path))) {
      return USUAL + path.substring(base.length());
    }
    return apart ? USUAL + path : path;
  }

  /**
   * Whether the path equals the prefix or lies below it.
   */
  static boolean isIn(String place, String path) {
    return path.equals(place) || path.startsWith(place + "/");
  }
}
