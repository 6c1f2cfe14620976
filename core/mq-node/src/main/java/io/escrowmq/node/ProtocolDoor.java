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

/** What protocols find behind their listeners: the broker, or what stands for it. */
record ProtocolDoor(
    BrokerServices services, Routes routes, Listeners listeners, DevicePlace devices) {

  ProtocolDoor(BrokerServices services, Routes routes, Listeners listeners) {
    this(services, routes, listeners, DevicePlace.NOWHERE);
  }

  /** The same where it has to do with devices. */
  ProtocolDoor at(DevicePlace place) {
    return new ProtocolDoor(services, routes, listeners, place);
  }

  /** Hears where clients reach the broker. */
  @FunctionalInterface
  interface Listeners {
    void at(ProtocolProvider protocol, InetSocketAddress address);
  }

  /** To a broker by its own name. */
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

  /** To a broker by one of several names, which may be its {@code own}. */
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

  /** The same as one protocol sees it. */
  ProtocolContext of(ProtocolProvider protocol, TimeSource time) {
    return new ProtocolContext(
        services, routes, time, address -> listeners.at(protocol, address), devices);
  }
}
