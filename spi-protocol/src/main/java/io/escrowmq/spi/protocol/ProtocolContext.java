package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.TimeSource;
import java.util.function.Consumer;

/**
 * The dependencies that the node provides to a protocol.
 *
 * @param services the entry point to the broker
 * @param routes the topic routes of this broker and the other brokers
 * @param time the only clock that the protocol may read
 * @param advertise reports to the broker the address at which this protocol's clients reach it;
 *     must be called once, after the listener that serves messages is bound and before it accepts
 *     connections
 * @param devices access to the broker that serves MQTT and CoAP clients
 */
public record ProtocolContext(
    BrokerServices services,
    Routes routes,
    TimeSource time,
    Consumer<java.net.InetSocketAddress> advertise,
    DevicePlace devices) {

  /** Creates a context for a protocol that does not serve devices. */
  public ProtocolContext(
      BrokerServices services,
      Routes routes,
      TimeSource time,
      Consumer<java.net.InetSocketAddress> advertise) {
    this(services, routes, time, advertise, DevicePlace.NOWHERE);
  }

  /** Creates a context for a standalone broker. */
  public ProtocolContext(
      BrokerServices services, TimeSource time, Consumer<java.net.InetSocketAddress> advertise) {
    this(services, Routes.ofOne(services), time, advertise);
  }
}
