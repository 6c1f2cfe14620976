package io.escrowmq.protocol.remoting.wire;

import com.code_intelligence.jazzer.junit.FuzzTest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import org.junit.jupiter.api.Assertions;

/**
 * Arbitrary bytes give a frame, a wait for more bytes, or a {@link ProtocolException}. Any JSON
 * header that the fast decoder accepts is decoded identically by the full parser.
 */
final class FrameFuzzTest {
  @FuzzTest(maxDuration = "60s")
  void stream(byte[] bytes) {
    ByteBuf in = Unpooled.buffer(bytes.length + 1).writeBytes(bytes);
    FrameDecoder decoder = FrameDecoders.withDefaults();
    try {
      for (RemotingFrame frame = decoder.next(in); frame != null; frame = decoder.next(in)) {
        frame.release();
      }
    } catch (ProtocolException expected) {
      Assertions.assertFalse(expected.isRecoverable());
    }
    in.release();
    Assertions.assertEquals(0, in.refCnt());
  }

  @FuzzTest(maxDuration = "60s")
  void binaryHeader(byte[] bytes) {
    header(HeaderEncoding.BINARY, bytes);
  }

  @FuzzTest(maxDuration = "60s")
  void jsonHeader(byte[] bytes) {
    header(HeaderEncoding.JSON, bytes);
    ByteBuf in = Unpooled.wrappedBuffer(bytes);
    RemotingCommand quick = FastJsonHeaderDecoder.decode(in, FrameLimits.DEFAULT);
    if (quick != null) {
      Assertions.assertEquals(JsonHeaderCodec.decodeAny(in, FrameLimits.DEFAULT), quick);
    }
  }

  private static void header(HeaderEncoding encoding, byte[] bytes) {
    ByteBuf frame =
        Unpooled.buffer().writeInt((encoding.code() << 24) | bytes.length).writeBytes(bytes);
    try {
      FrameDecoder.decodeFrame(frame, FrameLimits.DEFAULT).release();
    } catch (ProtocolException expected) {
      Assertions.assertNotNull(expected.getMessage());
    }
  }
}
