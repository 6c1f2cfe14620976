package io.escrowmq.server.rest.bodies;

import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The beginning of a body as its producer wrote it. Only the requested amount is decompressed, so a
 * body that expands to gigabytes costs no more than any other.
 *
 * @param bytes at most the requested number of bytes
 * @param truncated true if the body has more bytes
 * @param compression the compression that the bytes still have; empty if they are uncompressed
 */
public record DecompressedBody(ByteBuffer bytes, boolean truncated, Optional<String> compression) {

  public static DecompressedBody of(Message message, int maxBytes) {
    ByteBuffer body = message.body();
    boolean packed = (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0;
    if (!packed) {
      return prefix(body, maxBytes, Optional.empty());
    }
    if (!CompressionFormat.isZlib(body)) {
      return prefix(body, maxBytes, Optional.of(CompressionFormat.unsupportedFormat(body)));
    }
    try {
      byte[] plain = CompressionFormat.ZLIB.prefix(body, maxBytes + 1);
      return prefix(ByteBuffer.wrap(plain), maxBytes, Optional.empty());
    } catch (IOException _) {
      return prefix(body, maxBytes, Optional.of("unknown"));
    }
  }

  private static DecompressedBody prefix(ByteBuffer body, int maxBytes, Optional<String> packed) {
    boolean truncated = body.remaining() > maxBytes;
    return new DecompressedBody(
        body.slice(0, Math.min(body.remaining(), maxBytes)), truncated, packed);
  }
}
