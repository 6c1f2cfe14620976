package io.escrowmq.node;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The ports on which a node's protocols listen. A replacement node reuses these ports wherever the
 * settings ask for any free port, so that clients reach the new node at the address that they know.
 *
 * @param endpoints for each protocol id, the bound addresses by listener role, such as {@code
 *     nameServer}
 */
record BoundPorts(Map<String, Map<String, InetSocketAddress>> endpoints) {

  static final BoundPorts NONE = new BoundPorts(Map.of());

  private static final String PORT = "port";
  private static final String ANY = "0";

  static BoundPorts of(List<RunningProtocol> protocols) {
    Map<String, Map<String, InetSocketAddress>> endpoints = new HashMap<>();
    protocols.forEach(protocol -> endpoints.put(protocol.id(), protocol.server().endpoints()));
    return new BoundPorts(endpoints);
  }

  /** Returns the settings with each port 0 (any free port) replaced by the port that was bound. */
  NodeSettings applyTo(NodeSettings settings) {
    Map<String, Map<String, String>> changed = new HashMap<>();
    endpoints.forEach((id, roles) -> {
      Map<String, String> options = new HashMap<>(settings.protocols().getOrDefault(id, Map.of()));
      // A role such as nameServer maps to the option name-server-port; a protocol's main listener
      // maps to the option port.
      roles.forEach((role, address) -> {
        String port = Integer.toString(address.getPort());
        String own = role.replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT) + "-" + PORT;
        if (options.containsKey(own)) {
          options.replace(own, ANY, port);
        } else if (roles.size() == 1 || id.equals(role) || id.startsWith(role + "@")) {
          options.replace(PORT, ANY, port);
        }
      });
      changed.put(id, options);
    });
    return settings.withProtocols(changed);
  }
}
