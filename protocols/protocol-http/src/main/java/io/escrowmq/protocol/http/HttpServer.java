package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.net.ReloadingSslContext;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.protocol.net.TrafficMetric;
import io.escrowmq.protocol.net.UnsentResponseLimiter;
import io.escrowmq.spi.protocol.ProtocolContext;
import io.escrowmq.spi.protocol.ProtocolServer;
import io.netty.channel.Channel;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollChannelOption;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP listener and its connections. Thread-safe. */
final class HttpServer implements ProtocolServer {

  /**
   * The name under which this listener's endpoint is reported; {@code http} is already used by the
   * operators' REST API.
   */
  static final String ROLE = "httpMessages";

  private static final Logger LOG = LoggerFactory.getLogger(HttpServer.class);

  private final HttpListenerContext node;
  private final ReceiveRoutes receiveRoutes;
  private final PushRoutes pushRoutes;
  private final @Nullable ReloadingSslContext reloadingSslContext;
  private final TcpListener listener;

  private HttpServer(HttpSettings settings, ProtocolContext context, FrameMemory requests) {
    this.reloadingSslContext =
        settings
            .port()
            .certificate()
            .map(files -> new ReloadingSslContext(files, HttpChannelInitializer::tls))
            .orElse(null);
    this.listener = new TcpListener(settings.port().listener(), LOG);
    this.node =
        new HttpListenerContext(
            settings,
            context,
            listener.traffic(),
            listener.faults(),
            requests.viewWithLimit(settings.limits().unfinishedBytes()),
            listener.threads().blocking());
    this.receiveRoutes = new ReceiveRoutes(node);
    this.pushRoutes = new PushRoutes(node);
  }

  static HttpServer start(HttpSettings settings, ProtocolContext context, FrameMemory requests) {
    return TcpListener.start(new HttpServer(settings, context, requests), HttpServer::listen);
  }

  private void listen() {
    HttpSettings settings = node.settings();
    HttpChannelInitializer httpChannelInitializer =
        new HttpChannelInitializer(
            node, reloadingSslContext, HttpRoutes.of(node, receiveRoutes, pushRoutes));
    int port =
        listener.bind(
            ROLE, "port", settings.port().number(), it -> connect(it, httpChannelInitializer));
    listener.advertise(node.context(), port);
    listener.limitUnsentBytes(
        listener.connections(),
        channel -> HttpConnection.of(channel).unsentBytes(),
        new UnsentResponseLimiter.Limit(
            settings.limits().unsentBytes(), HttpSettings.PREFIX + ".max-unsent-size"));
    listener.threads().every(UnsentResponseLimiter.CHECK_INTERVAL, this::checkConnections);
    if (reloadingSslContext != null) {
      reloadingSslContext.scheduleRefresh(listener.threads());
    }
    listener.startAccepting("HTTP for messages", settings.port().describeTls());
  }

  private void connect(Channel channel, HttpChannelInitializer httpChannelInitializer) {
    if (Epoll.isAvailable()) {
      // A consumer whose host loses power never closes its connection; without this timeout,
      // messages would keep being pushed to it.
      int idleMs = (int) Math.min(Integer.MAX_VALUE, node.settings().limits().idle().toMillis());
      channel.config().setOption(EpollChannelOption.TCP_USER_TIMEOUT, idleMs);
    }
    httpChannelInitializer.initChannel(channel);
  }

  /**
   * Closes idle connections, and gives push consumers back the flow-control credits of messages
   * whose leases have expired.
   */
  private void checkConnections() {
    pushRoutes.expireLeases();
    long now = node.context().time().nanos();
    Duration idleTimeout = node.settings().limits().idle();
    for (Channel channel : listener.connections()) {
      if (HttpConnection.of(channel).isIdle(now, idleTimeout)) {
        node.traffic().count(TrafficMetric.CONNECTIONS_IDLE_CLOSED_TOTAL);
        var _ = channel.close();
      }
    }
  }

  @Override
  public Map<String, InetSocketAddress> endpoints() {
    return listener.endpoints();
  }

  @Override
  public Map<String, Long> statistics() {
    Map<String, Long> statistics =
        listener.statistics(
            TrafficMetric.ANSWERS_UNSENT_BYTES,
            TrafficMetric.RECEIVES_WAITING,
            TrafficMetric.CONNECTIONS_IDLE_CLOSED_TOTAL,
            TrafficMetric.CONNECTIONS_UNREAD_CLOSED_TOTAL,
            TrafficMetric.FRAMES_MALFORMED_TOTAL,
            TrafficMetric.REQUESTS_TOTAL,
            TrafficMetric.REQUESTS_FAILED_TOTAL,
            TrafficMetric.REQUESTS_REFUSED_TOTAL,
            TrafficMetric.ACCESS_DENIED_TOTAL);
    statistics.put("frames-unfinished-bytes", node.requests().heldBytes());
    statistics.put("requests-in-flight", node.traffic().requests().count());
    return statistics;
  }

  @Override
  public void drain(Duration timeout) {
    stopServing();
    listener.drain(timeout);
  }

  /** Stops accepting, and ends long polls and streaming responses. */
  private void stopServing() {
    listener.stopAccepting();
    receiveRoutes.completeLongPolls();
    pushRoutes.end();
  }

  @Override
  public synchronized void close() {
    if (!listener.threads().loops().isShuttingDown()) {
      stopServing();
      listener.close();
    }
  }
}
