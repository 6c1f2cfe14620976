package io.escrowmq.server.settings;

import io.escrowmq.node.NodeStartException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Restricts a server without authentication or TLS to the loopback address, unless the operator
 * overrides the restriction.
 */
final class BindPolicy {

  private static final String OVERRIDE = "escrowmq.allow-insecure-bind";

  private BindPolicy() {}

  /**
   * A listener for the REST API, or for health and metrics.
   *
   * @param setting the setting that configures the listener's address
   * @param tls whether the listener accepts only TLS
   */
  record HttpListener(String setting, String address, boolean tls) {

    /** Whether the listener is reachable only from this machine. */
    boolean local() {
      return resolve(setting, address).isLoopbackAddress();
    }
  }

  /**
   * Checks the addresses that the server would bind.
   *
   * @return the warning to log if the override is in use
   * @throws NodeStartException if an unprotected address is reachable from the network without the
   *     override, or if the bind address is a wildcard and no advertised address is set
   */
  static Optional<String> check(EscrowSettings settings, List<HttpListener> http) {
    InetAddress bind = resolve("escrowmq.bind-address", settings.bindAddress());
    List<HttpListener> open = http.stream().filter(listener -> !listener.local()).toList();
    if (bind.isAnyLocalAddress() && settings.advertisedAddress() == null) {
      throw new NodeStartException(
          "No address to advertise",
          "escrowmq.bind-address=" + settings.bindAddress(),
          "clients cannot connect to a wildcard address",
          "Set escrowmq.advertised-address to the host name that clients use.");
    }
    List<String> missing = missingProtections(settings, bind.isLoopbackAddress(), open);
    if (missing.isEmpty()) {
      return Optional.empty();
    }
    String where =
        bind.isLoopbackAddress()
            ? open.getFirst().setting() + "=" + open.getFirst().address()
            : "escrowmq.bind-address=" + settings.bindAddress();
    if (!settings.allowInsecureBind()) {
      throw new NodeStartException(
          "Refusing to listen on the network without protection",
          where,
          String.join("; ", missing),
          "Configure the missing protection, keep the loopback address, or accept the risk"
              + " with "
              + OVERRIDE
              + "=true.");
    }
    return Optional.of(
        "INSECURE: listening on %s because %s=true, although %s"
            .formatted(where, OVERRIDE, String.join("; ", missing)));
  }

  /** Returns the reasons why the configuration is unsafe; empty if it is safe. */
  private static List<String> missingProtections(
      EscrowSettings settings, boolean bindLocal, List<HttpListener> open) {
    List<String> missing = new ArrayList<>();
    if (!settings.security().enabled() && !(bindLocal && open.isEmpty())) {
      missing.add(
          "clients are not authenticated, so anyone who reaches the port can read and write"
              + " every message (escrowmq.security.enabled=true enables authentication)");
    }
    if (!bindLocal) {
      missing.addAll(
          NodeSettingsFactory.PROTOCOLS.securityProblems(NodeSettingsFactory.plan(settings)));
    }
    open.stream()
        .filter(listener -> !listener.tls())
        .map(BindPolicy::noTlsReason)
        .forEach(missing::add);
    return missing;
  }

  private static String noTlsReason(HttpListener listener) {
    boolean api = listener.setting().startsWith("server");
    return (api ? "the REST API has" : "the health and metrics port has")
        + " no TLS (server.ssl.certificate and server.ssl.certificate-private-key enable it; "
        + listener.setting()
        + "=127.0.0.1 keeps it on this machine)";
  }

  /** Whether the address is reachable only from this machine. */
  static boolean isLoopback(String address) {
    return resolve("address", address).isLoopbackAddress();
  }

  /** Whether other machines can reach the address. False for an unknown host, which is refused. */
  static boolean isNetwork(String address) {
    InetAddress resolved = new InetSocketAddress(address, 0).getAddress();
    return resolved != null && !resolved.isLoopbackAddress();
  }

  private static InetAddress resolve(String setting, String address) {
    try {
      return InetAddress.getByName(address);
    } catch (UnknownHostException e) {
      throw new NodeStartException(
          "Unknown host",
          setting + "=" + address,
          "the host name cannot be resolved",
          "Use an address of this machine, for example 127.0.0.1.",
          e);
    }
  }
}
