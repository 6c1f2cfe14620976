package io.escrowmq.server;

import io.escrowmq.node.RunningServer;
import io.escrowmq.server.settings.EscrowSettings;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.web.server.context.WebServerApplicationContext;
import org.springframework.boot.web.server.context.WebServerInitializedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.stereotype.Component;

/** The addresses on which this server listens. Thread-safe. */
@Component
public final class ServerAddresses {

  private static final String MANAGEMENT = "management";

  private final String advertisedHost;
  private final String bindHost;
  private final String httpHost;
  private final String managementHost;
  private volatile int httpPort;

  /** Zero if health and metrics have no separate port. */
  private volatile int managementPort;

  ServerAddresses(
      EscrowSettings settings,
      @Value("${server.address}") String httpHost,
      @Value("${management.server.address:${server.address}}") String managementHost) {
    this.managementHost = managementHost;
    String adminAddress = settings.cluster().adminAddress();
    this.advertisedHost =
        adminAddress == null || adminAddress.isBlank()
            ? settings.effectiveAdvertisedAddress()
            : adminAddress;
    this.bindHost = settings.bindAddress();
    this.httpHost = httpHost;
  }

  @EventListener
  void httpListens(WebServerInitializedEvent event) {
    int port = event.getWebServer().getPort();
    if (WebServerApplicationContext.hasServerNamespace(event.getApplicationContext(), MANAGEMENT)) {
      managementPort = port;
    } else {
      httpPort = port;
    }
  }

  String httpHost() {
    return httpHost;
  }

  int httpPort() {
    return httpPort;
  }

  /** Whether the port is the separate port for health and metrics. */
  public boolean isManagement(int port) {
    return managementPort != 0 && port == managementPort;
  }

  /**
   * Returns every listening address as {@code host:port} by role. The REST API has the role {@code
   * http}; health and metrics have the role {@code management} if they have a separate port.
   */
  public Map<String, String> of(RunningServer node) {
    Map<String, String> addresses = new LinkedHashMap<>();
    node.endpoints().forEach((role, address) -> addresses.put(role, text(address)));
    addresses.put("http", hostText(httpHost) + ":" + httpPort);
    if (managementPort != 0) {
      addresses.put(MANAGEMENT, hostText(managementHost) + ":" + managementPort);
    }
    return addresses;
  }

  /** Returns the address at which other servers reach the REST API. */
  String advertisedHttp() {
    return hostText(advertisedHost) + ":" + httpPort;
  }

  private String text(InetSocketAddress address) {
    // A wildcard address is shown as the operator configured it, not in the platform's notation.
    boolean wildcard = address.getAddress() != null && address.getAddress().isAnyLocalAddress();
    return hostText(wildcard ? bindHost : address.getHostString()) + ":" + address.getPort();
  }

  private static String hostText(String host) {
    return host.contains(":") ? "[" + host + "]" : host;
  }
}
