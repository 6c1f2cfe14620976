package io.escrowmq.protocol.http;

import io.escrowmq.codec.Packing;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Unpacks bodies that clients of the remoting protocol have packed, as far as one answer has room
 * for them: a few bytes can become gigabytes. For one thread.
 */
final class Unpacking {

  private static final long MOST_BYTES = 64 << 20;

  private long room = MOST_BYTES;

  /** The plain body; null if there is too much of it, or it was not packed as is usual. */
  @Nullable ByteBuffer unpack(ByteBuffer body) {
    if (!Packing.isZlib(body)) {
      return null;
    }
    long most = Math.min(room, Packing.MAX_BODY_BYTES);
    try {
      long length = Packing.ZLIB.length(body, most);
      if (length > most) {
        return null;
      }
      room -= length;
      return ByteBuffer.wrap(Packing.ZLIB.unpack(body, (int) length));
    } catch (IOException _) {
      return null;
    }
  }

  /** How a body is packed. */
  static String name(ByteBuffer body) {
    return Packing.isZlib(body) ? "zlib" : Packing.unsupportedFormat(body);
  }
}
