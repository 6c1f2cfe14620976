package io.escrowmq.protocol.mqtt;

import io.escrowmq.protocol.net.ConnectionLimits;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A port, its threads, and its connections within their limits. Thread-safe. */
final class Listener implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(Listener.class);
  private static final int BACKLOG = 4096;

  final ListenerThreads threads;
  final PeerFaults faults;
  final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);

  private final MqttSettings settings;
  private final ConnectionLimits limits;
  private final LongAdder refused = new LongAdder();
  private volatile @Nullable Channel bound;

  /**
   * Listens to nothing yet.
   *
   * @param relayed whether its connections come from other servers, which count them by address
   */
  Listener(MqttSettings settings, boolean relayed) {
    this.settings = settings;
    this.threads = new ListenerThreads(settings.eventLoops(), MqttProtocolProvider.ID, "task");
    this.faults = threads.faults(LOG::info);
    int most = settings.limits().connections();
    this.limits =
        new ConnectionLimits(
            most,
            relayed ? most : settings.limits().connectionsPerAddress(),
            faults,
            refused::increment,
            MqttSettings.PREFIX);
  }

  /** Takes the port, and accepts nobody yet. */
  void bind(ProtocolContext context, Consumer<Channel> serve) {
    ChannelFuture binding =
        new ServerBootstrap()
            .group(threads.loops())
            .channelFactory(ListenerThreads::newListener)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    channel.pipeline().addLast(limits);
                    serve.accept(channel);
                    connections.add(channel);
                  }
                })
            .bind(settings.port().bindAddress(), settings.port().number())
            .awaitUninterruptibly();
    if (!binding.isSuccess()) {
      throw new BrokerException(
          ErrorCode.ADDRESS_IN_USE,
          "cannot listen on %s:%s (mqtt): %s"
              .formatted(
                  settings.port().bindAddress(),
                  settings.port().number(),
                  binding.cause().getMessage()),
          "Stop what uses the port, or choose another with "
              + MqttSettings.PREFIX
              + ".port (0 picks a free one)",
          binding.cause());
    }
    bound = binding.channel();
    int port = ((InetSocketAddress) binding.channel().localAddress()).getPort();
    context
        .advertise()
        .accept(AdvertisedAddress.ofListener(settings.port().advertisedAddress(), port));
  }

  /**
   * Begins to accept.
   *
   * @param how for the log
   */
  void accept(String how) {
    Channel channel = Objects.requireNonNull(bound);
    channel.config().setAutoRead(true);
    LOG.info("MQTT listens on {}{}", channel.localAddress(), how);
  }

  Map<String, InetSocketAddress> endpoints() {
    Channel channel = bound;
    return channel != null
            && channel.isActive()
            && channel.localAddress() instanceof InetSocketAddress address
        ? Map.of(MqttProtocolProvider.ID, address)
        : Map.of();
  }

  Map<String, Long> statistics() {
    Map<String, Long> statistics = new LinkedHashMap<>();
    statistics.put("connections", (long) limits.connections());
    statistics.put("connections-refused-total", refused.sum());
    return statistics;
  }

  void stopAccepting() {
    Channel channel = bound;
    if (channel != null) {
      var _ = channel.close().awaitUninterruptibly();
    }
  }

  @Override
  public synchronized void close() {
    if (!threads.loops().isShuttingDown()) {
      stopAccepting();
      var _ = connections.close().awaitUninterruptibly(ListenerThreads.LAST_BYTES.toMillis());
      threads.close();
    }
  }
}
