package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.Certificates;
import io.escrowmq.protocol.net.ConnectionLimits;
import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.PeerFaults;
import io.escrowmq.protocol.net.UnsentAnswers;
import io.escrowmq.spi.protocol.AdvertisedAddress;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import io.netty.channel.epoll.EpollIoHandler;
import io.netty.channel.epoll.EpollServerSocketChannel;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The listener of this protocol and its connections. Thread-safe. */
final class HttpServer implements ProtocolServer {

  /** The REST API, which is for operators, is called {@code http} already. */
  static final String ROLE = "httpMessages";

  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  private static final Duration LAST_BYTES = Duration.ofSeconds(2);
  private static final int MOST_LOOPS = 8;
  private static final int BACKLOG = 1024;

  private final HttpNode node;
  private final Receiving receiving;
  private final Pushing pushing;
  private final ConnectionLimits gate;
  private final UnsentAnswers unsent;
  private final @Nullable Certificates certificates;
  private final EventLoopGroup loops;
  private final ExecutorService blocking;
  private final ChannelGroup connections = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE);
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile @Nullable Channel listener;

  private HttpServer(HttpSettings settings, ProtocolContext context, FrameMemory requests) {
    this.certificates =
        settings
            .port()
            .certificate()
            .map(files -> new Certificates(files, Pipelines::tls))
            .orElse(null);
    this.blocking =
        Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-request-", 0).factory());
    this.loops =
        new MultiThreadIoEventLoopGroup(
            Math.min(MOST_LOOPS, Runtime.getRuntime().availableProcessors()),
            Thread.ofPlatform().name("http-loop-", 0).factory(),
            Epoll.isAvailable() ? EpollIoHandler.newFactory() : NioIoHandler.newFactory());
    this.node =
        new HttpNode(
            settings,
            context,
            new Traffic(),
            new PeerFaults(LOG::info, this::atPeriodEnd),
            requests.part(settings.limits().unfinishedBytes()),
            blocking);
    this.receiving = new Receiving(node);
    this.pushing = new Pushing(node);
    this.gate =
        new ConnectionLimits(
            settings.limits().connections(),
            settings.limits().connectionsPerAddress(),
            node.faults(),
            () -> node.traffic().count(Traffic.Event.CONNECTIONS_REFUSED),
            HttpSettings.PREFIX);
    this.unsent =
        new UnsentAnswers(
            connections,
            channel -> HttpConnection.of(channel).unsentBytes(),
            new UnsentAnswers.Bound(
                settings.limits().unsentBytes(), HttpSettings.PREFIX + ".max-unsent-size"),
            () -> node.traffic().count(Traffic.Event.CONNECTIONS_UNREAD_CLOSED),
            node.faults());
  }

  private void atPeriodEnd(Runnable summary) {
    if (!loops.isShuttingDown()) {
      var _ = loops.schedule(summary, PeerFaults.PERIOD.toMillis(), TimeUnit.MILLISECONDS);
    }
  }

  static HttpServer start(HttpSettings settings, ProtocolContext context, FrameMemory requests) {
    HttpServer server = new HttpServer(settings, context, requests);
    try {
      server.listen();
      return server;
    } catch (RuntimeException e) {
      server.close();
      throw e;
    }
  }

  private void listen() {
    HttpSettings settings = node.settings();
    Channel bound = bind();
    int port = ((InetSocketAddress) bound.localAddress()).getPort();
    InetSocketAddress advertised = AdvertisedAddress.of(settings.port().advertisedAddress(), port);
    if (advertised.isUnresolved()) {
      throw new BrokerException(
          ErrorCode.INVALID_PARAMETER,
          "the advertised address '" + settings.port().advertisedAddress() + "' cannot be resolved",
          "Set escrowmq.advertised-address to a name or address that clients can reach");
    }
    node.context().advertise().accept(advertised);
    every(UnsentAnswers.ROUND, this::look);
    Certificates shown = certificates;
    if (shown != null) {
      settings
          .port()
          .certificate()
          .ifPresent(
              files -> every(files.reloadInterval(), () -> blocking.execute(shown::refresh)));
    }
    bound.config().setAutoRead(true);
    LOG.info(
        "HTTP for messages listens on {}{}",
        bound.localAddress(),
        shown == null ? "" : settings.port().plain() ? ", with and without TLS" : ", with TLS");
  }

  private void every(Duration time, Runnable task) {
    var _ =
        loops.scheduleWithFixedDelay(task, time.toMillis(), time.toMillis(), TimeUnit.MILLISECONDS);
  }

  private Channel bind() {
    RouteTable routes = HttpRoutes.of(node, receiving, pushing);
    Pipelines pipelines = new Pipelines(node, gate, certificates, connections, routes);
    HttpSettings settings = node.settings();
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loops)
            .channel(
                Epoll.isAvailable() ? EpollServerSocketChannel.class : NioServerSocketChannel.class)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.SO_KEEPALIVE, true)
            .childHandler(pipelines);
    if (Epoll.isAvailable()) {
      // A consumer that has lost its power says nothing: else messages would go on to it.
      bootstrap.childOption(
          EpollChannelOption.TCP_USER_TIMEOUT,
          (int) Math.min(Integer.MAX_VALUE, settings.limits().idle().toMillis()));
    }
    ChannelFuture bound =
        bootstrap
            .bind(settings.port().bindAddress(), settings.port().number())
            .awaitUninterruptibly();
    if (!bound.isSuccess()) {
      throw new BrokerException(
          ErrorCode.ADDRESS_IN_USE,
          "cannot listen on "
              + settings.port().bindAddress()
              + ":"
              + settings.port().number()
              + " (http): "
              + bound.cause().getMessage(),
          "Stop what uses the port, or choose another with "
              + HttpSettings.PREFIX
              + ".port (0 picks a free one)",
          bound.cause());
    }
    listener = bound.channel();
    return bound.channel();
  }

  /** Closes connections that do nothing, or whose clients take nothing. */
  private void look() {
    unsent.look();
    pushing.look();
    long now = node.context().time().nanos();
    Duration most = node.settings().limits().idle();
    for (Channel channel : connections) {
      if (HttpConnection.of(channel).isIdle(now, most)) {
        node.traffic().count(Traffic.Event.CONNECTIONS_IDLE_CLOSED);
        var _ = channel.close();
      }
    }
  }

  @Override
  public Map<String, InetSocketAddress> endpoints() {
    Channel bound = listener;
    return bound != null
            && bound.isActive()
            && bound.localAddress() instanceof InetSocketAddress address
        ? Map.of(ROLE, address)
        : Map.of();
  }

  @Override
  public Map<String, Long> statistics() {
    return node.traffic().statistics(gate.connections(), node.requests().heldBytes());
  }

  @Override
  public void drain(Duration atMost) {
    stopListening();
    node.traffic().requests().close();
    receiving.endWaiting();
    pushing.end();
    try {
      if (!node.traffic().requests().awaitNone(atMost)) {
        LOG.warn("Requests were still unanswered after {} ms of draining", atMost.toMillis());
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void stopListening() {
    Channel bound = listener;
    if (bound != null) {
      var _ = bound.close().awaitUninterruptibly();
    }
  }

  @Override
  public void close() {
    if (!closed.compareAndSet(false, true)) {
      return;
    }
    stopListening();
    node.traffic().requests().close();
    receiving.endWaiting();
    pushing.end();
    var _ = connections.close().awaitUninterruptibly(LAST_BYTES.toMillis());
    var _ =
        loops
            .shutdownGracefully(0, LAST_BYTES.toMillis(), TimeUnit.MILLISECONDS)
            .awaitUninterruptibly();
    blocking.shutdown();
    try {
      if (!blocking.awaitTermination(LAST_BYTES.toMillis(), TimeUnit.MILLISECONDS)) {
        blocking.shutdownNow();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
