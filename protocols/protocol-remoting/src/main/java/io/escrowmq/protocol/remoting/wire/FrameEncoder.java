package io.escrowmq.protocol.remoting.wire;

import io.netty.buffer.ByteBuf;
import java.nio.ByteBuffer;
import java.util.List;

/** Encodes frames; the counterpart of {@link FrameDecoder}. */
public final class FrameEncoder {
  /** The space to reserve for the length fields and the header of a typical response. */
  public static final int HEADER_ESTIMATE_BYTES = 384;

  private FrameEncoder() {}

  /** Returns the total size of a body that consists of several buffers. */
  public static int bodyBytes(List<ByteBuffer> body) {
    int bytes = 0;
    for (ByteBuffer buffer : body) {
      bytes = Math.addExact(bytes, buffer.remaining());
    }
    return bytes;
  }

  /**
   * Appends a frame. On failure, nothing is appended.
   *
   * @param body the buffers of the body, in order; their positions are not changed
   */
  public static void encode(RemotingCommand command, List<ByteBuffer> body, ByteBuf out) {
    int start = out.writerIndex();
    try {
      encodeHeader(command, bodyBytes(body), out);
      for (ByteBuffer buffer : body) {
        out.writeBytes(buffer.duplicate());
      }
    } catch (RuntimeException e) {
      out.writerIndex(start);
      throw e;
    }
  }

  /** Appends the start of a frame, which a body of the given size must follow. */
  public static void encodeHeader(RemotingCommand command, int bodyBytes, ByteBuf out) {
    int start = out.writerIndex();
    out.writeLong(0);
    switch (command.encoding()) {
      case JSON -> JsonHeaderCodec.encode(command, out);
      case BINARY -> BinaryHeaderEncoder.encode(command, out);
    }
    int headerBytes = out.writerIndex() - start - 8;
    out.setInt(start, 4 + headerBytes + bodyBytes);
    out.setInt(start + 4, (command.encoding().code() << 24) | headerBytes);
  }
}
