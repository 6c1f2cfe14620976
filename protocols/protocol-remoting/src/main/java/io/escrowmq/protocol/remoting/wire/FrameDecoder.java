package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.protocol.net.FrameMemory;
import io.escrowmq.protocol.remoting.wire.ProtocolException.Fault;
import io.escrowmq.protocol.remoting.wire.RemotingFrame.Refusal;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Splits the byte stream into frames and decodes their headers. Before waiting for a frame, the
 * decoder validates the declared lengths and reserves memory from a budget that all connections
 * share. If a frame is too long or no memory is available, the header is still read so that the
 * sender can get an error response, and the rest is discarded as it arrives; the connection and its
 * other requests are unaffected. A frame that does not arrive completely in time is a protocol
 * error. An error is thrown once as a {@link ProtocolException}. After an error that loses the
 * frame boundaries, the decoder discards all input until the connection is closed.
 *
 * <p>Frame layout (Apache RocketMQ remoting protocol): {@code int32} length of what follows, {@code
 * int32} whose high byte is the header encoding and whose low 24 bits are the header length,
 * header, body.
 */
public final class FrameDecoder extends ByteToMessageDecoder {
  private static final int LENGTHS_BYTES = 8;

  /**
   * The maximum size of one Netty read. Up to this much of the next frame may arrive with the end
   * of the current one.
   */
  private static final int READ_BYTES = 64 * 1024;

  /**
   * The frame timeout is divided into this many checks, so that periods in which the server has
   * paused reading need not count.
   */
  private static final int TIMEOUT_CHECKS = 10;

  private final FrameLimits limits;
  private final FrameMemory.Reservation memory;
  private boolean broken;
  private boolean checkScheduled;
  private long completedFrames;
  private long toDropBytes;

  /** Creates a decoder for one connection. */
  public FrameDecoder(FrameLimits limits, FrameMemory.Reservation memory) {
    this.limits = limits;
    this.memory = memory;
  }

  /**
   * Copies only the bytes that complete a split frame, and decodes the rest of the read in place.
   * The base class would append the whole read, and with pipelined requests nearly every read ends
   * inside a frame.
   */
  @Override
  public void channelRead(ChannelHandlerContext context, Object message) throws Exception {
    if (message instanceof ByteBuf in) {
      long missing = missingBytes();
      if (missing > 0 && missing < in.readableBytes()) {
        completeFrame(context, in, (int) missing);
      }
    }
    super.channelRead(context, message);
  }

  /** Returns the number of bytes that the buffered frame lacks, or 0 if that is not known. */
  private long missingBytes() {
    ByteBuf begun = internalBuffer();
    return broken || begun.readableBytes() < 4
        ? 0
        : 4L + begun.getInt(begun.readerIndex()) - begun.readableBytes();
  }

  private void completeFrame(ChannelHandlerContext context, ByteBuf in, int missing)
      throws Exception {
    boolean completed = false;
    try {
      ByteBuf begun = internalBuffer();
      if (begun.writableBytes() < missing && begun.refCnt() == 1 && !begun.isReadOnly()) {
        // Discard the decoded frames first, so that growing the buffer does not copy them.
        begun.discardReadBytes();
      }
      super.channelRead(context, in.readRetainedSlice(missing));
      completed = true;
    } finally {
      if (!completed) {
        in.release();
      }
    }
  }

  @Override
  protected void decode(ChannelHandlerContext context, ByteBuf in, List<Object> out) {
    if (broken) {
      in.skipBytes(in.readableBytes());
      return;
    }
    try {
      RemotingFrame frame = next(in);
      if (frame != null) {
        out.add(frame);
      }
      if (frame == null || toDropBytes > 0) {
        startTimeoutChecks(context);
      }
    } catch (ProtocolException e) {
      broken = !e.isRecoverable();
      in.skipBytes(in.readableBytes());
      throw e;
    }
  }

  /**
   * Reads the next complete frame from {@code in}, or returns null if the frame has not fully
   * arrived. The frame's body is a retained slice.
   *
   * @throws ProtocolException if the lengths or the header are malformed
   */
  @Nullable RemotingFrame next(ByteBuf in) {
    if (toDropBytes > 0) {
      drop(in);
    }
    if (in.readableBytes() < 4) {
      return null;
    }
    int length = in.getInt(in.readerIndex());
    if (length < 4) {
      throw new ProtocolException(
          Fault.BAD_FRAME,
          ("a frame declares %s bytes, but the allowed range is 4 to %s. Is the peer a"
                  + " RocketMQ remoting client?")
              .formatted(length, limits.maxFrameBytes()));
    }
    if (in.readableBytes() < LENGTHS_BYTES) {
      return null;
    }
    int headerBytes = headerBytes(in.getInt(in.readerIndex() + 4), length);
    boolean allowed = length <= limits.maxFrameBytes() && headerBytes <= limits.maxHeaderBytes();
    if (!allowed || in.readableBytes() - 4 < length) {
      return unfinished(in, length, headerBytes, allowed);
    }
    in.skipBytes(4);
    onFrameEnd();
    return decodeFrame(in.readSlice(length), limits);
  }

  private static int headerBytes(int word, int length) {
    HeaderEncoding _ = HeaderEncoding.of(word >>> 24);
    int headerBytes = word & 0xFFFFFF;
    if (headerBytes > length - 4) {
      throw new ProtocolException(
          Fault.BAD_FRAME,
          "a frame of %s bytes declares a header of %s bytes, but has room for only %s"
              .formatted(length, headerBytes, length - 4));
    }
    return headerBytes;
  }

  /**
   * Handles an incomplete or oversized frame. Returns null to wait for more bytes, or a frame that
   * carries only the header and a refusal if the frame is too long or no memory is available.
   */
  private @Nullable RemotingFrame unfinished(
      ByteBuf in, int length, int headerBytes, boolean allowed) {
    if (allowed && memory.reserve(neededBytes(length))) {
      if (length > READ_BYTES) {
        presize(in, neededBytes(length));
      }
      return null;
    }
    int untilBody = LENGTHS_BYTES + headerBytes;
    if (in.readableBytes() < untilBody) {
      if (!memory.reserve(untilBody)) {
        throw new ProtocolException(
            Fault.BAD_FRAME,
            "no memory for a header of "
                + headerBytes
                + " bytes: too many other requests are still being received. Raise"
                + " escrowmq.remoting.max-unfinished-size if this load is expected");
      }
      return null;
    }
    in.skipBytes(4);
    HeaderEncoding encoding = HeaderEncoding.of(in.readInt() >>> 24);
    RemotingCommand command = decodeFixedFields(encoding, in.readSlice(headerBytes));
    memory.free();
    toDropBytes = length - 4L - headerBytes;
    drop(in);
    return new RemotingFrame(
        command,
        Unpooled.EMPTY_BUFFER,
        allowed ? new Refusal.NoMemory(length) : new Refusal.TooLong(length, headerBytes, limits));
  }

  private static int neededBytes(int length) {
    return 4 + length + (length > READ_BYTES ? READ_BYTES : 0);
  }

  /**
   * Grows the buffer to its final size in one step. Automatic growth could allocate up to twice as
   * much.
   */
  private static void presize(ByteBuf in, int bytes) {
    if (in.capacity() < bytes && in.maxCapacity() >= bytes && in.refCnt() == 1) {
      in.discardReadBytes();
      in.capacity(bytes);
    }
  }

  private void drop(ByteBuf in) {
    int available = (int) Math.min(toDropBytes, in.readableBytes());
    in.skipBytes(available);
    toDropBytes -= available;
    if (toDropBytes == 0) {
      onFrameEnd();
    }
  }

  private void onFrameEnd() {
    completedFrames++;
    memory.free();
  }

  private void startTimeoutChecks(ChannelHandlerContext context) {
    if (!checkScheduled) {
      checkScheduled = true;
      scheduleCheck(context, completedFrames, 0);
    }
  }

  private void scheduleCheck(ChannelHandlerContext context, long frame, int checks) {
    var _ =
        context
            .executor()
            .schedule(
                () -> checkTimeout(context, frame, checks),
                limits.frameTimeout().toNanos() / TIMEOUT_CHECKS,
                TimeUnit.NANOSECONDS);
  }

  private void checkTimeout(ChannelHandlerContext context, long frame, int previousChecks) {
    checkScheduled = context.channel().isActive() && unfinished();
    if (!checkScheduled) {
      return;
    }
    // A check does not count towards the timeout while the server has paused reading, because the
    // peer cannot complete the frame then.
    boolean reading = context.channel().config().isAutoRead();
    int checks = frame == completedFrames ? previousChecks : 0;
    if (reading && frame == completedFrames) {
      checks++;
    }
    if (checks == TIMEOUT_CHECKS) {
      fail(context, "a frame was not complete after " + limits.frameTimeout().toMillis() + " ms");
    } else if (reading && !memory.reserve(internalBuffer().capacity())) {
      // A slow frame must reserve its buffer's whole capacity, because a few bytes may occupy a
      // large buffer.
      fail(context, "a frame is arriving slowly and there is no memory for more incomplete frames");
    } else {
      scheduleCheck(context, completedFrames, checks);
    }
  }

  private boolean unfinished() {
    return !broken && (toDropBytes > 0 || internalBuffer().isReadable());
  }

  private void fail(ChannelHandlerContext context, String reason) {
    broken = true;
    context.fireExceptionCaught(new ProtocolException(Fault.BAD_FRAME, reason));
  }

  @Override
  public void channelInactive(ChannelHandlerContext context) throws Exception {
    super.channelInactive(context);
    memory.free();
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext context) {
    memory.free();
  }

  /** Decodes the fixed fields of a header of any length, skipping the field map and the remark. */
  private static RemotingCommand decodeFixedFields(HeaderEncoding encoding, ByteBuf header) {
    return switch (encoding) {
      case JSON -> JsonHeaderCodec.decodeFixedFields(header);
      case BINARY -> BinaryHeaderDecoder.decodeFixedFields(header);
    };
  }

  /** Decodes one frame, starting after its length word. */
  static RemotingFrame decodeFrame(ByteBuf frame, FrameLimits limits) {
    int length = frame.readableBytes();
    int word = frame.readInt();
    int headerBytes = headerBytes(word, length);
    HeaderEncoding encoding = HeaderEncoding.of(word >>> 24);
    ByteBuf header = frame.readSlice(headerBytes);
    RemotingCommand command =
        switch (encoding) {
          case JSON -> JsonHeaderCodec.decode(header, limits);
          case BINARY -> BinaryHeaderDecoder.decode(header, limits);
        };
    return new RemotingFrame(command, frame.readRetainedSlice(frame.readableBytes()));
  }
}
