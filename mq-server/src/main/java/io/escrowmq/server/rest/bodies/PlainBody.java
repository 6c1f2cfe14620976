package io.escrowmq.server.rest.bodies;

import io.escrowmq.codec.Packing;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Optional;

/**
 * The beginning of a body as its producer wrote it. Only as much is unpacked as is wanted: what
 * would become gigabytes costs no more than any other body.
 *
 * @param bytes at most as many as were wanted
 * @param cut true if there are more
 * @param packed how the bytes are still packed; empty if they are plain
 */
public record PlainBody(ByteBuffer bytes, boolean cut, Optional<String> packed) {

  public static PlainBody of(Message message, int mostBytes) {
    ByteBuffer body = message.body();
    boolean packed = (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) != 0;
    if (!packed) {
      return beginning(body, mostBytes, Optional.empty());
    }
    if (!Packing.isZlib(body)) {
      return beginning(body, mostBytes, Optional.of(Packing.unsupportedFormat(body)));
    }
    try {
      byte[] plain = Packing.ZLIB.prefix(body, mostBytes + 1);
      return beginning(ByteBuffer.wrap(plain), mostBytes, Optional.empty());
    } catch (IOException _) {
      return beginning(body, mostBytes, Optional.of("unknown"));
    }
  }

  private static PlainBody beginning(ByteBuffer body, int mostBytes, Optional<String> packed) {
    boolean cut = body.remaining() > mostBytes;
    return new PlainBody(body.slice(0, Math.min(body.remaining(), mostBytes)), cut, packed);
  }
}
