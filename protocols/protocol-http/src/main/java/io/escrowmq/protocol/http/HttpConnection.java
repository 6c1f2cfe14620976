package io.escrowmq.protocol.http;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.protocol.http.routing.BrokerRouter;
import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.spi.protocol.security.Authority;
import io.escrowmq.spi.protocol.security.Principal;
import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The state of an open connection, for any HTTP version. Thread-safe. */
final class HttpConnection {

  private static final AttributeKey<HttpConnection> KEY =
      AttributeKey.valueOf(HttpConnection.class, "connection");

  private final InetSocketAddress remoteAddress;
  private final Function<HttpCaller, CompletableFuture<?>> quota;
  private final AtomicLong unsentBytes = new AtomicLong();
  private final AtomicInteger requests = new AtomicInteger();
  private volatile long idleSinceNanos;
  private volatile @Nullable Login login;

  /** The last authenticated user, and the header that authenticated the user. */
  private record Login(String header, Principal user) {}

  private HttpConnection(
      Channel channel, Function<HttpCaller, CompletableFuture<?>> quota, long nowNanos) {
    this.remoteAddress = (InetSocketAddress) channel.remoteAddress();
    this.quota = quota;
    this.idleSinceNanos = nowNanos;
  }

  /** Creates the state for a new channel. */
  static HttpConnection open(
      Channel channel, Function<HttpCaller, CompletableFuture<?>> quota, long nowNanos) {
    HttpConnection connection = new HttpConnection(channel, quota, nowNanos);
    channel.attr(KEY).set(connection);
    return connection;
  }

  static HttpConnection of(Channel channel) {
    return channel.attr(KEY).get();
  }

  InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  /**
   * Counts this connection against the user's quota, if the route requires that. See {@link
   * BrokerRouter#connectionQuota}.
   */
  CompletableFuture<?> admit(RoutedRequest request) {
    return request.route().needsQuotaSlot() ? quota.apply(request.caller()) : completedFuture(true);
  }

  /** Returns the response bytes that the client has not read yet. */
  long unsentBytes() {
    return unsentBytes.get();
  }

  void addUnsentBytes(long delta) {
    unsentBytes.addAndGet(delta);
  }

  void requestBegan() {
    requests.incrementAndGet();
  }

  void requestEnded(long nowNanos) {
    idleSinceNanos = nowNanos;
    requests.decrementAndGet();
  }

  /** Returns whether there has been no request for the given time and no response is pending. */
  boolean isIdle(long nowNanos, Duration time) {
    return requests.get() == 0
        && unsentBytes.get() == 0
        && nowNanos - idleSinceNanos >= time.toNanos();
  }

  /** Returns whether a user has authenticated on this connection. */
  boolean isAuthenticated() {
    return login != null;
  }

  /**
   * Returns the last authenticated user, if the header is unchanged and the credentials are still
   * valid.
   */
  Optional<Principal> cachedUser(String header, Authority authority) {
    Login last = login;
    return last == null || !last.header().equals(header)
        ? Optional.empty()
        : authority.principal(last.user().name()).filter(now -> now.isSameLogin(last.user()));
  }

  void loggedIn(String header, Principal user) {
    login = new Login(header, user);
  }
}
