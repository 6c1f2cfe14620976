package io.escrowmq.protocol.mqtt.relay;

import io.escrowmq.protocol.net.LingeringClose;
import io.escrowmq.protocol.net.ListenerThreads;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.util.ReferenceCountUtil;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Forwards one direction of a relayed connection. Both channels share one event loop. */
final class RelayPipe extends ChannelInboundHandlerAdapter {

  private static final Logger LOG = LoggerFactory.getLogger(RelayPipe.class);

  private final Channel source;

  /**
   * The bytes received before the target was connected. Reading is suspended until then, but Netty
   * still delivers a peer's last bytes when that peer closes.
   */
  private final List<Object> early = new ArrayList<>(0);

  private @Nullable Channel target;
  private boolean ended;

  RelayPipe(Channel source) {
    this.source = source;
  }

  void connectTo(Channel other) {
    target = other;
    for (Object bytes : early) {
      var _ = other.write(bytes);
    }
    early.clear();
    other.flush();
    if (ended) {
      end(other);
    } else {
      source.config().setAutoRead(true);
    }
  }

  /** Passes the source to the refuser, because no target will be connected. */
  void abandon(Consumer<Channel> refuser) {
    if (source.isActive()) {
      source.pipeline().remove(this);
      refuser.accept(source);
      early.forEach(source.pipeline()::fireChannelRead);
    } else {
      early.forEach(ReferenceCountUtil::release);
    }
    early.clear();
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object bytes) {
    if (target == null) {
      early.add(bytes);
      return;
    }
    var _ = target.writeAndFlush(bytes);
    if (target.isActive() && !target.isWritable()) {
      source.config().setAutoRead(false);
    }
  }

  /**
   * Ends the back pressure on the opposite direction: once the source channel is writable again,
   * reading from the target resumes.
   */
  @Override
  public void channelWritabilityChanged(ChannelHandlerContext context) {
    if (target != null && source.isWritable()) {
      target.config().setAutoRead(true);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) {
    ended = true;
    if (target != null) {
      end(target);
    }
  }

  private static void end(Channel other) {
    if (other.isActive()) {
      LingeringClose.begin(other);
      LingeringClose.closeAfter(other, ListenerThreads.CLOSE_TIMEOUT);
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext context, Throwable failure) {
    LOG.debug(
        "Closing the relayed connection of {}: {}", source.remoteAddress(), failure.toString());
    var _ = context.close();
  }
}
