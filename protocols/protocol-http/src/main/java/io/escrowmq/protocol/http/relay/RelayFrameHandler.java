package io.escrowmq.protocol.http.relay;

import io.escrowmq.codec.ByteReader;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.LengthFieldBasedFrameDecoder;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.timeout.IdleState;
import io.netty.handler.timeout.IdleStateEvent;
import io.netty.handler.timeout.IdleStateHandler;

/**
 * The frames and heartbeats of an authenticated connection, on either side. Confined to the event
 * loop.
 */
abstract class RelayFrameHandler extends SimpleChannelInboundHandler<ByteBuf> {

  static final int CALL = 1;
  static final int RESULT = 2;
  static final int FAILURE = 3;

  /** The shard runs no call with an id above that of this frame. */
  static final int GOING_AWAY = 4;

  private static final int HEARTBEAT = 0;
  private static final int HEARTBEAT_SECONDS = 2;
  private static final int SILENCE_TIMEOUT_SECONDS = 10;
  private static final int MAX_FRAMES_PER_FLUSH = 64;
  private static final int HEADER_BYTES = 1 + Long.BYTES;

  abstract void onFrame(int type, long id, ByteReader payload);

  /** Adds this handler, and the handlers that it needs, before the last handler of the pipeline. */
  final void install(ChannelPipeline pipeline) {
    String last = pipeline.lastContext().name();
    pipeline
        .addBefore(last, "flushes", new FlushConsolidationHandler(MAX_FRAMES_PER_FLUSH, true))
        .addBefore(
            last, "idle", new IdleStateHandler(SILENCE_TIMEOUT_SECONDS, HEARTBEAT_SECONDS, 0))
        // The limits on requests and pops bound the frames of an authenticated server.
        .addBefore(
            last,
            "frames",
            new LengthFieldBasedFrameDecoder(Integer.MAX_VALUE, 0, Integer.BYTES, 0, Integer.BYTES))
        .addBefore(last, "calls", this);
  }

  /** Writes a frame. May be called on any thread. */
  static ChannelFuture write(Channel channel, int type, long id, byte[] payload) {
    int length = HEADER_BYTES + payload.length;
    return channel
        .writeAndFlush(
            channel
                .alloc()
                .ioBuffer(Integer.BYTES + length)
                .writeInt(length)
                .writeByte(type)
                .writeLong(id)
                .writeBytes(payload))
        .addListener(ChannelFutureListener.CLOSE_ON_FAILURE);
  }

  @Override
  protected final void channelRead0(ChannelHandlerContext context, ByteBuf frame) {
    onFrame(
        frame.readUnsignedByte(), frame.readLong(), new ByteReader(ByteBufUtil.getBytes(frame)));
  }

  @Override
  public final void userEventTriggered(ChannelHandlerContext context, Object event) {
    if (event instanceof IdleStateEvent idle) {
      var _ =
          idle.state() == IdleState.READER_IDLE
              ? context.close()
              : write(context.channel(), HEARTBEAT, 0, new byte[0]);
    } else {
      context.fireUserEventTriggered(event);
    }
  }
}
