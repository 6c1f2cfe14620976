package io.escrowmq.spi.protocol;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The names and addresses by which clients know a broker.
 *
 * @param cluster the cluster name; as in RocketMQ, a route lookup for a topic of this name succeeds
 * @param name the broker name; a route lookup for a topic of this name succeeds too
 * @param region the MSG_REGION reported to producers
 * @param address the resolved advertised address; part of message ids
 * @param addresses the resolved address for the clients of each protocol, by {@link
 *     ProtocolProvider#id}
 */
public record BrokerIdentity(
    String cluster,
    String name,
    String region,
    InetSocketAddress address,
    Map<String, InetSocketAddress> addresses) {

  public BrokerIdentity {
    addresses = Map.copyOf(addresses);
  }

  /** Creates an identity without per-protocol addresses. */
  public BrokerIdentity(String cluster, String name, String region, InetSocketAddress address) {
    this(cluster, name, region, address, Map.of());
  }

  /**
   * Returns the address for clients of the protocol, or empty if the broker does not serve the
   * protocol.
   */
  public Optional<InetSocketAddress> address(String protocol) {
    return Optional.ofNullable(addresses.get(protocol));
  }

  /** Returns a copy with a different address for one protocol. */
  public BrokerIdentity with(String protocol, InetSocketAddress resolved) {
    Map<String, InetSocketAddress> changed = new HashMap<>(addresses);
    changed.put(protocol, resolved);
    return new BrokerIdentity(cluster, name, region, address, changed);
  }

  /** Returns a copy with a different advertised address. */
  public BrokerIdentity at(InetSocketAddress advertised) {
    return new BrokerIdentity(cluster, name, region, advertised, addresses);
  }
}
