package io.escrowmq.protocol.grpc;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import org.jspecify.annotations.Nullable;

/**
 * Buffers the server's first writes until the client has sent data, because only then is it known
 * whether the connection uses TLS.
 */
final class DeferredWriteHandler extends ChannelDuplexHandler {

  private @Nullable PendingWriteQueue held;

  @Override
  public void handlerAdded(ChannelHandlerContext context) {
    held = new PendingWriteQueue(context);
  }

  @Override
  public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
    if (held == null) {
      var _ = context.write(message, promise);
    } else {
      held.add(message, promise);
    }
  }

  @Override
  public void flush(ChannelHandlerContext context) {
    if (held == null) {
      context.flush();
    }
  }

  /**
   * Releases the buffered writes at the client's first bytes, or at its first decrypted bytes with
   * TLS.
   */
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) {
    PendingWriteQueue waiting = held;
    held = null;
    if (waiting != null) {
      var _ = waiting.removeAndWriteAll();
      context.flush();
    }
    context.pipeline().remove(GrpcListener.READ_TIMEOUT_HANDLER);
    context.fireChannelRead(message);
    context.pipeline().remove(this);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext context) {
    if (held != null) {
      held.removeAndFailAll(new java.nio.channels.ClosedChannelException());
      held = null;
    }
  }
}
