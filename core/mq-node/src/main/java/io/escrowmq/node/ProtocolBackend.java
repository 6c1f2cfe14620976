package io.escrowmq.node;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.node.names.NamedBroker;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.DevicePlace;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolProvider;
import io.escrowmq.spi.protocol.Routes;
import java.net.InetSocketAddress;

/**
 * The services to which a protocol's listener passes its requests: those of a broker, of a {@link
 * NamedBroker}, or of a name server.
 */
record ProtocolBackend(
    BrokerServices services, Routes routes, AddressListener addressListener, DevicePlace devices) {

  private static final String REMOTING = "remoting";

  ProtocolBackend(BrokerServices services, Routes routes, AddressListener addressListener) {
    this(services, routes, addressListener, DevicePlace.NOWHERE);
  }

  /** Returns a copy that tells the listener where MQTT and CoAP clients are served. */
  ProtocolBackend at(DevicePlace place) {
    return new ProtocolBackend(services, routes, addressListener, place);
  }

  /** Receives the address at which a protocol's clients reach the broker. */
  @FunctionalInterface
  interface AddressListener {
    void onBound(ProtocolProvider protocol, InetSocketAddress address);
  }

  /** Returns the backend for a whole broker, with all its queues. */
  static ProtocolBackend to(MessageBroker broker, Routes routes) {
    return new ProtocolBackend(
        broker,
        routes,
        (protocol, address) -> {
          broker.advertise(protocol.id(), address);
          if (setsBrokerAddress(protocol, broker.identity())) {
            broker.advertise(address);
          }
        });
  }

  /**
   * Returns the backend for one of a broker's several names. {@code own} is true for the first
   * name, whose addresses also become those of the whole broker.
   */
  static ProtocolBackend to(MessageBroker broker, NamedBroker name, Routes routes, boolean own) {
    ProtocolBackend whole = to(broker, routes);
    return new ProtocolBackend(
        name,
        routes,
        (protocol, address) -> {
          name.advertise(protocol.id(), address);
          if (setsBrokerAddress(protocol, name.identity())) {
            name.advertise(address);
          }
          if (own) {
            whole.addressListener().onBound(protocol, address);
          }
        });
  }

  /** RocketMQ's clients connect to the broker's own address, so their protocol takes precedence. */
  private static boolean setsBrokerAddress(ProtocolProvider protocol, BrokerIdentity broker) {
    return protocol.namesBrokersByAddress()
        && (protocol.id().equals(REMOTING) || broker.address(REMOTING).isEmpty());
  }

  /** Returns the context for one protocol. */
  ProtocolContext contextFor(ProtocolProvider protocol, NodeEnvironment environment) {
    return new ProtocolContext(
        environment.servicesDecorator().apply(services),
        routes,
        environment.storage().time(),
        address -> addressListener.onBound(protocol, address),
        devices);
  }
}
