package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.ProtocolSettings;

/**
 * The settings that every {@link TcpListener} has.
 *
 * @param protocol the protocol's id, which names its threads and settings
 */
public record ListenerConfig(
    String protocol,
    String bindAddress,
    String advertisedAddress,
    int eventLoops,
    int maxConnections,
    int maxConnectionsPerAddress) {

  /**
   * Parses the settings.
   *
   * @param maxLimit the highest connection limit that an operator may set
   */
  public static ListenerConfig parse(
      String protocol, ProtocolSettings settings, ProtocolOptions options, int maxLimit) {
    return new ListenerConfig(
        protocol,
        settings.bindAddress(),
        settings.advertisedAddress(),
        options.eventLoops(),
        options.number(ListenerOptions.MAX_CONNECTIONS, 1, maxLimit),
        options.number(ListenerOptions.MAX_CONNECTIONS_PER_ADDRESS, 1, maxLimit));
  }

  /** Returns a copy in which one address may use all connections. */
  public ListenerConfig withoutAddressLimit() {
    return new ListenerConfig(
        protocol, bindAddress, advertisedAddress, eventLoops, maxConnections, maxConnections);
  }
}
