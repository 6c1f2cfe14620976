package io.escrowmq.protocol.net;

import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.storage.Registration;
import io.netty.channel.Channel;
import java.util.List;
import java.util.stream.Stream;

/**
 * Counts a connection against the quota of each user that sends or consumes through it, until the
 * connection closes. A connection beyond the quota stays open, so that its client can still decide
 * transactions and acknowledge messages. Thread-safe.
 */
public final class ConnectionQuotaSlots {

  private final Channel channel;
  private volatile List<String> users = List.of();

  /** Creates the instance for a connection that counts against no quota yet. */
  public ConnectionQuotaSlots(Channel channel) {
    this.channel = channel;
  }

  /**
   * Counts this connection against the user's connection quota, unless it is already counted.
   *
   * @param user empty if authentication is disabled
   * @throws io.escrowmq.spi.protocol.BrokerException if the user has reached the limit
   */
  public void require(BrokerServices services, String user) {
    if (!user.isEmpty() && !users.contains(user)) {
      take(services, user);
    }
  }

  private synchronized void take(BrokerServices services, String user) {
    if (!users.contains(user)) {
      Registration slot = services.quotaLimiter().connect(user);
      users = Stream.concat(users.stream(), Stream.of(user)).toList();
      var _ = channel.closeFuture().addListener(_ -> slot.close());
    }
  }
}
