package io.escrowmq.protocol.net;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;

/**
 * Lets an io_uring event loop run its tasks between two rounds of reads. Netty otherwise processes
 * up to 128 consecutive reads of a busy connection first, while the tasks that write the responses
 * wait.
 */
final class DeferredReadHandler extends ChannelOutboundHandlerAdapter {

  @Override
  public void read(ChannelHandlerContext context) {
    if (!context.channel().config().isAutoRead()) {
      context.read();
      return;
    }
    context
        .executor()
        .execute(() -> {
          // Skip the read if reading was paused meanwhile. Netty requests a new read when reading
          // resumes.
          if (context.channel().config().isAutoRead()) {
            context.read();
          }
        });
  }
}
