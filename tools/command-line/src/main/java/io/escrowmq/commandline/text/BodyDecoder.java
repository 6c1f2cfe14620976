package io.escrowmq.commandline.text;

import io.escrowmq.codec.CompressionFormat;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Optional;

/** Decodes message bodies for the output. */
public final class BodyDecoder {

  private BodyDecoder() {}

  /**
   * Decompresses a zlib body. Returns empty if the data is not valid zlib, or expands to more than
   * {@code maxBytes}.
   */
  public static Optional<ByteBuffer> inflate(ByteBuffer body, int maxBytes) {
    try {
      return Optional.of(ByteBuffer.wrap(CompressionFormat.ZLIB.prefix(body, maxBytes + 1)))
          .filter(plain -> plain.remaining() <= maxBytes);
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  /** Returns the body as text; empty if the body is not UTF-8. */
  public static Optional<String> text(ByteBuffer body) {
    try {
      return Optional.of(StandardCharsets.UTF_8.newDecoder().decode(body.duplicate()).toString());
    } catch (CharacterCodingException _) {
      return Optional.empty();
    }
  }

  /** Returns the body in Base64. */
  public static String base64(ByteBuffer body) {
    return StandardCharsets.UTF_8.decode(Base64.getEncoder().encode(body.duplicate())).toString();
  }
}
