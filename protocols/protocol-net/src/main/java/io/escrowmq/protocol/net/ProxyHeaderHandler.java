package io.escrowmq.protocol.net;

import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.haproxy.HAProxyCommand;
import io.netty.handler.codec.haproxy.HAProxyMessage;
import io.netty.handler.codec.haproxy.HAProxyMessageDecoder;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Reads the header of the PROXY protocol (versions 1 and 2) with which a load balancer begins a
 * connection. The protocol's handlers and the connection limits are added only afterwards, so they
 * see the client's address.
 */
final class ProxyHeaderHandler extends ChannelInboundHandlerAdapter {

  private static final AttributeKey<InetSocketAddress> CLIENT =
      AttributeKey.valueOf(ProxyHeaderHandler.class, "client");

  private static final long HEADER_TIMEOUT_SECONDS = 10;

  private final Consumer<Channel> initializer;
  private final PeerFaultLog faults;
  private final Future<?> timeout;

  private ProxyHeaderHandler(Channel channel, Consumer<Channel> initializer, PeerFaultLog faults) {
    this.initializer = initializer;
    this.faults = faults;
    this.timeout =
        channel
            .eventLoop()
            .schedule(() -> refuse(channel), HEADER_TIMEOUT_SECONDS, TimeUnit.SECONDS);
  }

  /** Prepares a new connection from a load balancer. */
  static void install(Channel channel, Consumer<Channel> initializer, PeerFaultLog faults) {
    channel
        .pipeline()
        .addLast(new HAProxyMessageDecoder(), new ProxyHeaderHandler(channel, initializer, faults));
  }

  /** Returns the address from the connection's header, or else that of its peer. */
  static InetSocketAddress clientAddress(Channel channel) {
    InetSocketAddress client = channel.hasAttr(CLIENT) ? channel.attr(CLIENT).get() : null;
    return client == null ? (InetSocketAddress) channel.remoteAddress() : client;
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    try {
      if (message instanceof HAProxyMessage header) {
        accept(context, header);
      }
    } finally {
      ReferenceCountUtil.release(message);
    }
  }

  private void accept(ChannelHandlerContext context, HAProxyMessage header) {
    Channel channel = context.channel();
    // The header has no client address if the connection is a health check by the load balancer.
    boolean namesClient =
        switch (header.proxiedProtocol()) {
          case TCP4, TCP6 -> header.command() == HAProxyCommand.PROXY;
          case UNKNOWN, UDP4, UDP6, UNIX_STREAM, UNIX_DGRAM -> false;
        };
    if (namesClient) {
      InetAddress address = InetAddress.ofLiteral(header.sourceAddress());
      channel.attr(CLIENT).set(new InetSocketAddress(address, header.sourcePort()));
    }
    initializer.accept(channel);
    context.fireChannelActive();
    context.pipeline().remove(this);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    timeout.cancel(false);
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    if (failure instanceof IOException) {
      var _ = context.close(); // a health check that resets its connection
    } else {
      refuse(context.channel());
    }
  }

  private void refuse(Channel channel) {
    faults.report(
        PeerFaultLog.Kind.MALFORMED,
        channel.remoteAddress(),
        "the connection does not begin with a header of the PROXY protocol; enable the protocol in"
            + " the load balancer, or remove its address from the setting proxy-protocol-from");
    var _ = channel.close();
  }
}
