package io.escrowmq.protocol.http;

import io.escrowmq.codec.CompressionFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Decompresses bodies that remoting clients compressed, within a size budget per response, because
 * a few bytes can expand to gigabytes. Not thread-safe.
 */
final class BodyDecompressor {

  private static final long MAX_RESPONSE_BYTES = 64 << 20;

  private long remainingBytes = MAX_RESPONSE_BYTES;

  /** Returns the decompressed body; null if it is too large or not valid zlib data. */
  @Nullable ByteBuffer decompress(ByteBuffer body) {
    if (!CompressionFormat.isZlib(body)) {
      return null;
    }
    long limit = Math.min(remainingBytes, CompressionFormat.MAX_BODY_BYTES);
    try {
      long length = CompressionFormat.ZLIB.length(body, limit);
      if (length > limit) {
        return null;
      }
      remainingBytes -= length;
      return ByteBuffer.wrap(CompressionFormat.ZLIB.decompress(body, (int) length));
    } catch (IOException _) {
      return null;
    }
  }

  /** Returns the name of a body's compression format. */
  static String formatName(ByteBuffer body) {
    return CompressionFormat.isZlib(body) ? "zlib" : CompressionFormat.unsupportedFormat(body);
  }
}
