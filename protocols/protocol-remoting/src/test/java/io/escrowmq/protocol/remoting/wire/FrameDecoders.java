package io.escrowmq.protocol.remoting.wire;

import io.escrowmq.protocol.net.FrameMemory;
import java.net.InetAddress;

/** Creates frame decoders for tests. */
public final class FrameDecoders {

  private FrameDecoders() {}

  /** Returns a decoder with the default frame limits and unlimited memory. */
  public static FrameDecoder withDefaults() {
    return new FrameDecoder(
        FrameLimits.DEFAULT,
        new FrameMemory()
            .viewWithLimit(Long.MAX_VALUE)
            .newReservation(InetAddress.getLoopbackAddress(), () -> true));
  }
}
