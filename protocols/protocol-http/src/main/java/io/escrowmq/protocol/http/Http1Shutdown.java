package io.escrowmq.protocol.http;

import io.escrowmq.protocol.net.LingeringClose;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.socket.DuplexChannel;
import java.time.Duration;

/**
 * Handles half-closing and closing HTTP/1.1 connections. Stateless; call on the event loop only.
 */
final class Http1Shutdown {

  private Http1Shutdown() {}

  /** Lets a client shut down its output and still receive a response. */
  static void allowHalfClosure(ChannelHandlerContext context) {
    if (context.channel() instanceof DuplexChannel channel) {
      boolean _ = channel.config().setOption(ChannelOption.ALLOW_HALF_CLOSURE, true);
    }
  }

  /** Returns whether the client has shut down its output. */
  static boolean isHalfClosed(ChannelHandlerContext context) {
    return context.channel() instanceof DuplexChannel channel && channel.isInputShutdown();
  }

  /**
   * Resumes or suspends reading from the connection. Reading is never resumed after the client has
   * shut down its output: Netty's epoll transport has deregistered the channel by then, and would
   * fail.
   */
  static void read(ChannelHandlerContext context, boolean more) {
    context.channel().config().setAutoRead(more && !isHalfClosed(context));
  }

  /**
   * Closes the connection once the client has read all written data, however long that takes.
   *
   * @param time how long the client may continue sending after it has read the data
   */
  static void close(ChannelHandlerContext context, Duration time) {
    if (isHalfClosed(context)) {
      closeWhenSent(context);
      return;
    }
    var _ =
        context
            .writeAndFlush(Unpooled.EMPTY_BUFFER)
            .addListener(_ -> LingeringClose.closeAfter(context.channel(), time));
    LingeringClose.begin(context.channel());
  }

  /** Closes a half-closed connection once all written data is sent. */
  static void closeWhenSent(ChannelHandlerContext context) {
    var _ = context.writeAndFlush(Unpooled.EMPTY_BUFFER).addListener(ChannelFutureListener.CLOSE);
  }
}
