package io.escrowmq.node;

import io.escrowmq.broker.Broker;
import io.escrowmq.node.names.NamedBroker;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;

/**
 * The services behind a protocol's listeners: a broker, one name of a broker, or a name server.
 */
record ProtocolDoor(
    BrokerServices services, Routes routes, Listeners listeners, DevicePlace devices) {

  ProtocolDoor(BrokerServices services, Routes routes, Listeners listeners) {
    this(services, routes, listeners, DevicePlace.NOWHERE);
  }

  /**
   * Returns a copy with access to the device broker.
   */
  ProtocolDoor at(DevicePlace place) {
    return new ProtocolDoor(services, routes, listeners, place);
  }

  /**
   * Receives the address at which a protocol's clients reach the broker.
   */
  @FunctionalInterface
  interface Listeners {
    void at(ProtocolProvider protocol, InetSocketAddress address);
  }

  /**
   * Returns the backend for a broker under its own name.
   */
  static ProtocolDoor to(Broker broker, Routes routes) {
    return new ProtocolDoor(
        broker,
        routes,
        (protocol, address) -> {
          broker.advertise(protocol.id(), address);
          if (protocol.namesBrokersByAddress()) {
            broker.advertise(address);
          }
        });
  }

  /**
   * Returns the backend for one of a broker's names. {@code own} is true for the broker's own name.
   */
  static ProtocolDoor to(Broker broker, NamedBroker name, Routes routes, boolean own) {
    ProtocolDoor whole = to(broker, routes);
    return new ProtocolDoor(
        name,
        routes,
        (protocol, address) -> {
          name.advertise(protocol.id(), address);
          if (protocol.namesBrokersByAddress()) {
            name.advertise(address);
          }
          if (own) {
            whole.listeners().at(protocol, address);
          }
        });
  }

  /**
   * Returns the context for one protocol.
   */
  ProtocolContext of(ProtocolProvider protocol, TimeSource time) {
    return new ProtocolContext(
        services, routes, time, address -> listeners.at(protocol, address), devices);
  }
}
