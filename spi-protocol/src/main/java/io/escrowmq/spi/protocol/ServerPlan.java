package io.escrowmq.spi.protocol;

import java.util.List;
import java.util.Map;

/**
 * The server-wide settings from which protocols derive the options of their listeners.
 *
 * @param protocols the options set for each protocol, by protocol id and option key
 * @param local whether the server is reachable only from this machine
 * @param insecure whether the operator accepts unprotected listeners
 * @param asksWho whether clients must authenticate
 * @param severalBrokers whether the server appears to clients as several brokers
 * @param hostNames the host names that browsers may use for the server, besides its addresses
 */
public record ServerPlan(
    Map<String, Map<String, String>> protocols,
    boolean local,
    boolean insecure,
    boolean asksWho,
    boolean severalBrokers,
    List<String> hostNames) {

  public ServerPlan {
    protocols = Map.copyOf(protocols);
    hostNames = List.copyOf(hostNames);
  }

  /** Returns the options set for a protocol. */
  public Map<String, String> of(String protocol) {
    return protocols.getOrDefault(protocol, Map.of());
  }

  /** Returns false only if the protocol is explicitly disabled. */
  public boolean isOn(String protocol) {
    return !"false".equals(of(protocol).get(ListenerRules.ENABLED));
  }
}
