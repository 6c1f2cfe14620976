package io.escrowmq.spi.protocol.devices;

import java.net.InetSocketAddress;
import java.util.Optional;

/** What the servers of a cluster know about its broker of devices. Thread-safe; may block. */
public interface DeviceCluster {

  /** Where a protocol listens at that broker, or did last; empty if it never did. */
  Optional<InetSocketAddress> address(String protocol);

  /** A key that only the servers of this cluster have; empty if nobody ever served that broker. */
  Optional<byte[]> key(String purpose);

  /** Whether there are other brokers. */
  boolean hasOtherBrokers();

  /** Whether another broker has the topic: devices would miss that part of it. */
  boolean isElsewhere(String topic);
}
