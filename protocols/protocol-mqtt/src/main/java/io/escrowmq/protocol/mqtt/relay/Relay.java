package io.escrowmq.protocol.mqtt.relay;

import io.escrowmq.device.topics.Refusals;
import io.escrowmq.protocol.net.ListenerThreads;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Passes connections on to the broker of devices. Thread-safe. */
public final class Relay {

  private static final Logger LOG = LoggerFactory.getLogger(Relay.class);

  private final String protocol;
  private final DeviceCluster cluster;
  private final Executor blocking;
  private final Duration patience;

  /** Connections to the broker, with the address that they were made to. */
  private final Map<Channel, InetSocketAddress> passed = new ConcurrentHashMap<>();

  private final AtomicBoolean reachable = new AtomicBoolean(true);
  private final LongAdder turnedAway = new LongAdder();
  private volatile Optional<byte[]> key = Optional.empty();

  /**
   * Has no connection yet.
   *
   * @param blocking starts a virtual thread for each task
   * @param patience for the broker's first word, which waits for the handshakes of other devices
   */
  public Relay(String protocol, DeviceCluster cluster, Executor blocking, Duration patience) {
    this.patience = patience;
    this.protocol = protocol;
    this.cluster = cluster;
    this.blocking = blocking;
  }

  /** Takes a new connection. It is closed if nobody serves the broker now: devices try again. */
  public void pass(Channel client) {
    client.config().setAutoRead(false);
    Pipe up = new Pipe(client);
    client
        .pipeline()
        .addLast(
            up,
            new ChannelInboundHandlerAdapter() {
              @Override
              public void channelActive(ChannelHandlerContext context) {
                InetSocketAddress from = (InetSocketAddress) client.remoteAddress();
                var _ =
                    CompletableFuture.supplyAsync(Relay.this::target, blocking)
                        .whenCompleteAsync(
                            (target, failure) -> {
                              if (failure == null) {
                                connect(client, up, target, from);
                              } else {
                                unreachable(up, Refusals.of(failure).describe());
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
                "the first broker does not listen for them",
                "Wait until a server has shard 0, and set escrowmq.mqtt.port on all servers."));
  }

  private void connect(Channel client, Pipe up, InetSocketAddress target, InetSocketAddress from) {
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
    passed.put(broker, target);
    var _ = connecting.addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
    handshake.giveUpAfter(patience, broker);
    // No limit counts the connection of a client that has left, and it may try again and again.
    var _ =
        client
            .closeFuture()
            .addListener(_ -> handshake.giveUpAfter(ListenerThreads.LAST_BYTES, broker));
    var _ =
        broker
            .closeFuture()
            .addListener(_ -> {
              passed.remove(broker);
              if (!handshake.done) {
                unreachable(up, "its server at " + target + " does not answer");
              }
            });
  }

  /** How many connections were closed because the broker was not reached. */
  public long turnedAway() {
    return turnedAway.sum();
  }

  private void unreachable(Pipe up, String why) {
    turnedAway.increment();
    if (reachable.getAndSet(false)) {
      LOG.warn("Connections of devices are closed until their broker is reached: {}", why);
    }
    up.abandon();
  }

  /** Answers the broker's challenge, and then makes way for the client's bytes. */
  private final class Handshake extends ByteToMessageDecoder {

    private final Channel client;
    private final Pipe up;
    private final InetSocketAddress from;
    private boolean done;

    Handshake(Channel client, Pipe up, InetSocketAddress from) {
      this.client = client;
      this.up = up;
      this.from = from;
    }

    void giveUpAfter(Duration time, Channel broker) {
      if (!done && broker.isOpen()) {
        var _ =
            broker
                .eventLoop()
                .schedule(() -> giveUp(broker), time.toMillis(), TimeUnit.MILLISECONDS);
      }
    }

    private void giveUp(Channel broker) {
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
        LOG.info("The broker of devices is reached again");
      }
      Pipe down = new Pipe(context.channel());
      context.pipeline().addLast(down).remove(this);
      down.leadTo(client);
      up.leadTo(context.channel());
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
      LOG.debug("The broker of devices does not take a connection: {}", failure.toString());
      var _ = context.close();
    }
  }

  /** Closes connections to a server that has lost the broker, and may never say so. Blocks. */
  public void follow() {
    if (passed.isEmpty()) {
      return;
    }
    Map<Channel, InetSocketAddress> before = Map.copyOf(passed);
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
      LOG.debug("Where the broker of devices is, is asked again later: {}", e.describe());
    }
  }
}
