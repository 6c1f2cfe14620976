package io.escrowmq.protocol.mqtt.relay;

import io.escrowmq.device.topics.runtime.BrokerFailures;
import io.escrowmq.protocol.net.ListenerThreads;
import io.escrowmq.protocol.net.TcpListener;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.devices.DeviceCluster;
import io.netty.bootstrap.Bootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.epoll.Epoll;
import io.netty.channel.epoll.EpollSocketChannel;
import io.netty.channel.socket.nio.NioSocketChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Relays client connections to the broker that owns the device sessions (the device broker), which
 * may run on another server. Thread-safe.
 */
public final class ConnectionRelay {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionRelay.class);

  private final String protocol;
  private final DeviceCluster cluster;
  private final Executor blocking;
  private final Duration handshakeTimeout;
  private final Consumer<Channel> refuser;

  /** The open connections to the device broker, each with the address to which it was made. */
  private final Map<Channel, InetSocketAddress> relayed = new ConcurrentHashMap<>();

  private final AtomicBoolean reachable = new AtomicBoolean(true);
  private final LongAdder rejectedConnections = new LongAdder();
  private volatile Optional<byte[]> key = Optional.empty();

  /**
   * Creates a relay without connections.
   *
   * @param blocking starts a virtual thread for each task
   * @param handshakeTimeout the timeout for the broker's challenge, which may be delayed by the
   *     handshakes of other devices
   * @param refuser takes over an open connection that cannot be relayed, and closes it
   */
  public ConnectionRelay(
      String protocol,
      DeviceCluster cluster,
      Executor blocking,
      Duration handshakeTimeout,
      Consumer<Channel> refuser) {
    this.refuser = refuser;
    this.handshakeTimeout = handshakeTimeout;
    this.protocol = protocol;
    this.cluster = cluster;
    this.blocking = blocking;
  }

  /**
   * Relays a new connection. If no server currently runs the device broker, the connection is
   * refused, and the device retries.
   */
  public void relay(Channel client) {
    client.config().setAutoRead(false);
    RelayPipe up = new RelayPipe(client);
    client
        .pipeline()
        .addLast(
            up,
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext context) {
                InetSocketAddress from = TcpListener.clientAddress(client);
                var _ =
                    CompletableFuture.supplyAsync(ConnectionRelay.this::target, blocking)
                        .whenCompleteAsync(
                            (target, failure) -> {
                              if (failure == null) {
                                connect(client, up, target, from);
                              } else {
                                unreachable(up, BrokerFailures.of(failure).describe());
                              }
                            },
                            client.eventLoop());
              }
            });
  }

  private InetSocketAddress target() {
    if (key.isEmpty()) {
      key = cluster.key(RelayProof.PURPOSE);
    }
    return cluster
        .address(protocol)
        .filter(_ -> key.isPresent())
        .orElseThrow(() ->
            new BrokerException(
                ErrorCode.NOT_SERVING,
                "the first broker is not listening for devices",
                "Wait until a server owns shard 0, and set escrowmq.mqtt.port on all servers."));
  }

  private void connect(
      Channel client, RelayPipe up, InetSocketAddress target, InetSocketAddress from) {
    Handshake handshake = new Handshake(client, up, from);
    ChannelFuture connecting =
        new Bootstrap()
            .group(client.eventLoop())
            .channel(Epoll.isAvailable() ? EpollSocketChannel.class : NioSocketChannel.class)
            .option(ChannelOption.TCP_NODELAY, true)
            .option(ChannelOption.SO_KEEPALIVE, true)
            .handler(handshake)
            .connect(target);
    Channel broker = connecting.channel();
    relayed.put(broker, target);
    var _ = connecting.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    handshake.scheduleTimeout(handshakeTimeout, broker);
    // After the client has disconnected, its connection to the broker no longer counts against any
    // limit. A short timeout keeps such connections from piling up if the client reconnects
    // repeatedly.
    var _ =
        client
            .closeFuture()
            .addListener(_ -> handshake.scheduleTimeout(ListenerThreads.CLOSE_TIMEOUT, broker));
    var _ =
        broker
            .closeFuture()
            .addListener(_ -> {
              relayed.remove(broker);
              if (!handshake.done) {
                unreachable(up, "the server at " + target + " does not respond");
              }
            });
  }

  /** Returns the number of connections that were closed because the broker was unreachable. */
  public long rejectedConnections() {
    return rejectedConnections.sum();
  }

  private void unreachable(RelayPipe up, String reason) {
    rejectedConnections.increment();
    if (reachable.getAndSet(false)) {
      LOG.warn("Closing device connections until the device broker is reachable: {}", reason);
    }
    up.abandon(refuser);
  }

  /**
   * Responds to the broker's challenge, and then replaces itself with the pipes for the client's
   * bytes.
   */
  private final class Handshake extends ByteToMessageDecoder {

    private final Channel client;
    private final RelayPipe up;
    private final InetSocketAddress from;
    private boolean done;

    Handshake(Channel client, RelayPipe up, InetSocketAddress from) {
      this.client = client;
      this.up = up;
      this.from = from;
    }

    void scheduleTimeout(Duration time, Channel broker) {
      if (!done && broker.isOpen()) {
        var _ =
            broker
                .eventLoop()
                .schedule(() -> onTimeout(broker), time.toMillis(), TimeUnit.MILLISECONDS);
      }
    }

    private void onTimeout(Channel broker) {
      if (!done) {
        var _ = broker.close();
      }
    }

    @Override
    protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
      if (in.readableBytes() < RelayProof.CHALLENGE_BYTES) {
        return;
      }
      byte[] challenge = ByteBufUtil.getBytes(in.readSlice(RelayProof.CHALLENGE_BYTES));
      var _ =
          context.writeAndFlush(
              Unpooled.wrappedBuffer(RelayProof.of(key.orElseThrow(), challenge, from)));
      done = true;
      if (!reachable.getAndSet(true)) {
        LOG.info("The device broker is reachable again");
      }
      RelayPipe down = new RelayPipe(context.channel());
      context.pipeline().addLast(down).remove(this);
      down.connectTo(client);
      up.connectTo(context.channel());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      LOG.debug("The device broker did not accept a connection: {}", failure.toString());
      var _ = context.close();
    }
  }

  /**
   * Closes the connections to a server that no longer runs the device broker, since that server may
   * never close them. Blocks.
   */
  public void closeStaleConnections() {
    if (relayed.isEmpty()) {
      return;
    }
    Map<Channel, InetSocketAddress> before = Map.copyOf(relayed);
    try {
      cluster
          .address(protocol)
          .ifPresent(now ->
              before.forEach((channel, target) -> {
                if (!target.equals(now)) {
                  var _ = channel.close();
                }
              }));
    } catch (BrokerException e) {
      LOG.debug(
          "Could not look up the address of the device broker; retrying later: {}", e.describe());
    }
  }
}
