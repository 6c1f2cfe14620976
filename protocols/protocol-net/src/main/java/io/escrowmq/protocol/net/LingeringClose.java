package io.escrowmq.protocol.net;

import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.DuplexChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/**
 * Gracefully closes a connection whose peer may still be sending. Closing a socket with unread
 * input causes a TCP reset, which discards responses in transit, so the peer would not learn the
 * outcome of executed requests. The server therefore shuts down its output after the last response,
 * and discards input until the peer closes.
 */
public final class LingeringClose extends ChannelInboundHandlerAdapter {
  private LingeringClose() {}

  /**
   * Shuts down the output after all pending writes. The caller must close the channel after a
   * timeout. Call on the event loop only.
   */
  public static void begin(Channel channel) {
    channel.pipeline().addFirst("farewell", new LingeringClose());
    channel.config().setAutoRead(true);
    var _ = channel.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(sent -> endTls(channel));
  }

  /** Closes the channel after the delay, unless the peer has closed the connection by then. */
  public static void closeAfter(Channel channel, Duration delay) {
    Runnable close =
        () -> {
          var _ = channel.close();
        };
    var _ = channel.eventLoop().schedule(close, delay.toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void endTls(Channel channel) {
    SslHandler tls = channel.pipeline().get(SslHandler.class);
    if (tls == null) {
      endOutput(channel);
    } else {
      var _ = tls.closeOutbound().addListener(told -> endOutput(channel));
    }
  }

  private static void endOutput(Channel channel) {
    if (channel instanceof DuplexChannel duplex) {
      var _ =
          duplex
              .shutdownOutput()
              .addListener(ended -> {
                if (!ended.isSuccess()) {
                  var _ = channel.close();
                }
              });
    } else {
      var _ = channel.close();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    ReferenceCountUtil.release(message);
  }
}
