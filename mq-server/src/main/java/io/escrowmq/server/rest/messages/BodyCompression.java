package io.escrowmq.server.rest.messages;

import io.escrowmq.codec.CompressionFormat;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Optional;

/** Translates between the name of a body's compression and a message's system flag. */
final class BodyCompression {

  /** The kinds of compression (source: Apache RocketMQ 5.x, {@code MessageSysFlag}). */
  private static final Map<String, Integer> KINDS =
      Map.of("lz4", 0x100, "zstd", 0x200, "zlib", 0x300);

  private BodyCompression() {}

  /** Returns the name of the message's compression; empty if the body is not compressed. */
  static Optional<String> of(Message message) {
    return (message.systemFlag() & MessageFormat.FLAG_COMPRESSED) == 0
        ? Optional.empty()
        : Optional.of(detect(message.body()));
  }

  /** Returns the flag for a compressed body, or rejects a body that has another format. */
  static int systemFlag(String name, ByteBuffer body) {
    Integer kind = KINDS.get(name);
    if (kind == null || !name.equals(detect(body))) {
      throw MessageRequestValidator.invalid(
          "'packed' is %s, but must be zlib, zstd or lz4, and the format of the body"
              .formatted(name));
    }
    return MessageFormat.FLAG_COMPRESSED | kind;
  }

  private static String detect(ByteBuffer body) {
    return CompressionFormat.isZlib(body) ? "zlib" : CompressionFormat.unsupportedFormat(body);
  }
}
