package io.escrowmq.protocol.grpc;

import io.escrowmq.protocol.net.ConnectionQuotaSlots;
import io.escrowmq.spi.protocol.BrokerServices;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.net.SocketAddress;
import java.util.Iterator;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** Tracks the open connections and the unread response bytes of each. Thread-safe. */
final class GrpcConnections implements Iterable<Channel> {

  private static final AttributeKey<AtomicLong> UNSENT =
      AttributeKey.valueOf(GrpcConnections.class, "unsent");

  private static final AttributeKey<ConnectionQuotaSlots> QUOTA_SLOTS =
      AttributeKey.valueOf(GrpcConnections.class, "quota-slots");

  private final Map<SocketAddress, Channel> open = new ConcurrentHashMap<>();

  void add(Channel connection) {
    SocketAddress address = connection.remoteAddress();
    connection.attr(UNSENT).set(new AtomicLong());
    connection.attr(QUOTA_SLOTS).set(new ConnectionQuotaSlots(connection));
    open.put(address, connection);
    var _ = connection.closeFuture().addListener(_ -> open.remove(address, connection));
  }

  /** Returns the counter of the bytes that this peer has not read. */
  AtomicLong unsentBytes(SocketAddress peer) {
    Channel connection = open.get(peer);
    // The connection may already be closed; the count is then discarded.
    return connection == null ? new AtomicLong() : connection.attr(UNSENT).get();
  }

  /** See {@link ConnectionQuotaSlots#require}. Does nothing if the connection has closed. */
  void requireQuotaSlot(SocketAddress peer, BrokerServices services, String user) {
    Channel connection = open.get(peer);
    if (connection != null) {
      connection.attr(QUOTA_SLOTS).get().require(services, user);
    }
  }

  static long unsentBytes(Channel connection) {
    return connection.attr(UNSENT).get().get();
  }

  @Override
  public Iterator<Channel> iterator() {
    return open.values().iterator();
  }
}
