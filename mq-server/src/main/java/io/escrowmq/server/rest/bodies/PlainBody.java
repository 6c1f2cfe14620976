package io.escrowmq.server.rest.bodies;

import io.escrowmq.codec.Packing;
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
 * @param cut true if the body has more bytes
 * @param packed the compression that the bytes still have; empty if they are uncompressed
 */
public record PlainBody(ByteBuffer bytes, boolean cut, Optional<String> packed) {

  public static PlainBody of(Message message, int maxBytes) {
    ByteBuffer body = message.body();
    boolean packed = (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0;
    if (!packed) {
      return beginning(body, maxBytes, Optional.empty());
    }
    if (!Packing.isZlib(body)) {
      return beginning(body, maxBytes, Optional.of(Packing.unsupportedFormat(body)));
    }
    try {
      byte[] plain = Packing.ZLIB.prefix(body, maxBytes + 1);
      return beginning(ByteBuffer.wrap(plain), maxBytes, Optional.empty());
    } catch (IOException _) {
      return beginning(body, maxBytes, Optional.of("unknown"));
    }
  }

  private static PlainBody beginning(ByteBuffer body, int maxBytes, Optional<String> packed) {
    boolean cut = body.remaining() > maxBytes;
    return new PlainBody(body.slice(0, Math.min(body.remaining(), maxBytes)), cut, packed);
  }
}
