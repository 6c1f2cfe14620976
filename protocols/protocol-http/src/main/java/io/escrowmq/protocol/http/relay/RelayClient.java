package io.escrowmq.protocol.http.relay;

import io.escrowmq.protocol.http.shard.HttpCaller;
import io.escrowmq.protocol.http.shard.ShardOperation;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.spi.protocol.cluster.ShardDirectory;
import io.escrowmq.spi.storage.TimeSource;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.util.InsecureTrustManagerFactory;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a connection to one shard, on whichever server the shard runs. Thread-safe; never blocks.
 */
public final class RelayClient {

  private static final Logger LOG = LoggerFactory.getLogger(RelayClient.class);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration RECONNECT_INTERVAL = Duration.ofMillis(100);
  private static final String PROTOCOL = "http";

  private final int shard;
  private final ShardDirectory directory;
  private final ListenerThreads threads;
  private final boolean tls;
  private final TimeSource time;
  private final RelayRandomness random;
  private final AtomicBoolean reachable = new AtomicBoolean(true);
  private @Nullable RelayConnection current;
  private @Nullable RelayConnection next;
  private long lastAttemptNanos;

  public RelayClient(
      int shard,
      ShardDirectory directory,
      ListenerThreads threads,
      boolean tls,
      TimeSource time,
      RelayRandomness random) {
    this.shard = shard;
    this.directory = directory;
    this.threads = threads;
    this.tls = tls;
    this.time = time;
    this.random = random;
  }

  /** Starts a call, which fails with {@code NOT_SERVING} if the shard is not reachable. */
  public <Q, R> CompletableFuture<R> call(
      ShardOperation<Q, R> operation, HttpCaller caller, Q request) {
    return connection().call(operation, caller, request);
  }

  /**
   * After a failed attempt to connect, calls fail at once until another attempt has succeeded, so
   * an unreachable shard delays no other shard's messages.
   */
  private synchronized RelayConnection connection() {
    RelayConnection used = next != null && next.hasConnected() ? next : current;
    if (used == null || (used.hasEnded() && used.hasConnected())) {
      used = connect();
      next = null;
    } else if (used.hasEnded() && isAttemptDue()) {
      next = connect();
    }
    current = used;
    return used;
  }

  private boolean isAttemptDue() {
    return (next == null || next.hasEnded())
        && time.nanos() - lastAttemptNanos >= RECONNECT_INTERVAL.toNanos();
  }

  private RelayConnection connect() {
    lastAttemptNanos = time.nanos();
    String broker = directory.brokers().get(shard);
    EventLoop loop = threads.loops().next();
    RelayConnection connection = new RelayConnection(broker, loop);
    CompletableFuture<Channel> proven = new CompletableFuture<>();
    var _ =
        loop.schedule(
            () ->
                proven.completeExceptionally(
                    new IOException("no response within " + CONNECT_TIMEOUT.toSeconds() + " s")),
            CONNECT_TIMEOUT.toMillis(),
            TimeUnit.MILLISECONDS);
    // The future completes on the event loop.
    var _ =
        proven.whenComplete((channel, failure) -> {
          if (failure == null) {
            connection.connected(channel);
            if (!reachable.getAndSet(true)) {
              LOG.info("HTTP requests reach broker {} again", broker);
            }
          } else {
            connection.end(String.valueOf(failure.getMessage()));
            if (reachable.getAndSet(false)) {
              LOG.warn("HTTP requests cannot reach broker {}: {}", broker, failure.getMessage());
            }
          }
        });
    threads
        .blocking()
        .execute(() -> {
          try {
            open(broker, loop, proven);
          } catch (IOException | RuntimeException e) {
            loop.execute(() -> proven.completeExceptionally(e));
          }
        });
    return connection;
  }

  private void open(String broker, EventLoop loop, CompletableFuture<Channel> proven)
      throws IOException {
    InetSocketAddress address =
        directory
            .address(shard, PROTOCOL)
            .orElseThrow(() -> new IOException("the broker has no HTTP port"));
    byte[] key =
        directory
            .key(shard, RelayHandshake.KEY_PURPOSE)
            .orElseThrow(() -> new IOException("this server cannot read the broker's store"));
    // RelayHandshake authenticates the certificate before any call is sent.
    SslContext context =
        tls
            ? SslContextBuilder.forClient()
                .trustManager(InsecureTrustManagerFactory.INSTANCE)
                .build()
            : null;
    ChannelFuture connecting =
        new Bootstrap()
            .group(loop)
            .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .handler(
                new ChannelInitializer<>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    if (context != null) {
                      channel.pipeline().addLast(context.newHandler(channel.alloc()));
                    }
                    channel
                        .pipeline()
                        .addLast(
                            new RelayHandshake(
                                true, key, broker, random, () -> proven.complete(channel)),
                            new FailureHandler(proven));
                  }
                })
            .connect(address);
    var _ =
        connecting.addListener(_ -> {
          if (!connecting.isSuccess()) {
            proven.completeExceptionally(connecting.cause());
          }
        });
    var _ = proven.exceptionally(_ -> connecting.channel().close().channel());
  }

  /** Closes a broken connection, and fails its handshake. */
  private static final class FailureHandler extends ChannelInboundHandlerAdapter {

    private final CompletableFuture<Channel> proven;

    FailureHandler(CompletableFuture<Channel> proven) {
      this.proven = proven;
    }

    @Override
    public void channelInactive(ChannelHandlerContext context) {
      proven.completeExceptionally(
          new IOException(context.channel().remoteAddress() + " has refused the handshake"));
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable cause) {
      if (!proven.completeExceptionally(cause)) {
        LOG.warn(
            "The connection to {} broke: {}", context.channel().remoteAddress(), cause.toString());
      }
      var _ = context.close();
    }
  }
}
