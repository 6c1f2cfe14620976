package io.escrowmq.storage.raft.library;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import io.netty.util.ReferenceCountUtil;
import java.nio.channels.ClosedChannelException;
import org.jspecify.annotations.Nullable;

/** Buffers the writes to a connection until the peer has authenticated. */
final class PreAuthWriteBuffer extends ChannelDuplexHandler {

  private @Nullable PendingWriteQueue held;
  private @Nullable ChannelHandlerContext context;
  private @Nullable Exception failure;

  @Override
  public void handlerAdded(ChannelHandlerContext added) {
    context = added;
    held = new PendingWriteQueue(added);
  }

  @Override
  public void write(ChannelHandlerContext target, Object message, ChannelPromise promise) {
    if (failure != null) {
      ReferenceCountUtil.release(message);
      var _ = promise.setFailure(failure);
    } else if (held != null) {
      held.add(message, promise);
    } else {
      var _ = target.write(message, promise);
    }
  }

  /** Does nothing, because all writes are buffered until {@code release()}, which flushes them. */
  @Override
  public void flush(ChannelHandlerContext target) {}

  /** Sends the buffered writes, and lets later writes pass directly. */
  void release() {
    if (held != null && context != null) {
      var _ = held.removeAndWriteAll();
      held = null;
      context.flush();
      context.pipeline().remove(this);
    }
  }

  /** Fails all buffered and later writes with the given cause. */
  void fail(Exception cause) {
    if (held != null && failure == null) {
      failure = cause;
      held.removeAndFailAll(cause);
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext target) throws Exception {
    fail(new ClosedChannelException());
    super.channelInactive(target);
  }
}
