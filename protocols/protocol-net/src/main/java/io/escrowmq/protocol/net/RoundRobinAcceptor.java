package io.escrowmq.protocol.net;

import io.netty.bootstrap.ServerBootstrapConfig;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoop;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Spreads the connections of one port over all event loops. Netty's acceptor has one counter for
 * all ports. A client connects to the name server and then to the broker, so that counter would put
 * the busy broker connections on every second loop only. Confined to the port's event loop.
 */
final class RoundRobinAcceptor extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(RoundRobinAcceptor.class);

  private final List<EventLoop> loops = new ArrayList<>();
  private final Map<ChannelOption<?>, Object> options;
  private final ChannelHandler initializer;
  private int next;

  RoundRobinAcceptor(ServerBootstrapConfig port) {
    port.childGroup().forEach(loop -> loops.add((EventLoop) loop));
    this.options = port.childOptions();
    this.initializer = port.childHandler();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object accepted) {
    Channel connection = (Channel) accepted;
    try {
      connection.config().setOptions(options);
    } catch (ChannelException e) {
      // Some systems refuse options for a connection that the peer has already reset.
      LOG.debug("cannot set the socket options of {}", connection, e);
      connection.unsafe().closeForcibly();
      return;
    }
    connection.pipeline().addLast(initializer);
    // Netty closes a connection that it cannot register.
    var _ = loops.get(next).register(connection);
    next = (next + 1) % loops.size();
  }
}
