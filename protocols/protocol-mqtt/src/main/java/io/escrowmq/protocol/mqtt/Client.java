package io.escrowmq.protocol.mqtt;

import io.escrowmq.spi.protocol.security.Caller;
import java.net.InetSocketAddress;
import org.jspecify.annotations.Nullable;

/** What is known of the other end of a connection. Written on its event loop, read anywhere. */
final class Client {

  final long beganNanos;

  /** Its own, also if another server passes its connection on. */
  volatile InetSocketAddress address;

  volatile long heardNanos;

  /** Who has logged in. */
  volatile @Nullable Caller caller;

  /** For how long it may be silent; 0 for ever. Negative until it has its session. */
  volatile long silenceNanos = -1;

  Client(InetSocketAddress address, long nowNanos) {
    this.address = address;
    this.beganNanos = nowNanos;
    this.heardNanos = nowNanos;
  }

  void relayedFrom(InetSocketAddress own) {
    address = own;
  }

  boolean isKnown() {
    return caller != null;
  }
}
