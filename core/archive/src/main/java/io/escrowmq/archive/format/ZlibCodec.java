package io.escrowmq.archive.format;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Compresses blocks and the chunks of backups. Stateless. */
public final class ZlibCodec {

  private static final int BUFFER_BYTES = 64 << 10;

  private ZlibCodec() {}

  public static byte[] compress(byte[] plain) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(plain.length / 2);
    try (Deflater deflater = new Deflater(Deflater.BEST_SPEED)) {
      deflater.setInput(plain);
      deflater.finish();
      byte[] buffer = new byte[BUFFER_BYTES];
      while (!deflater.finished()) {
        out.write(buffer, 0, deflater.deflate(buffer));
      }
    }
    return out.toByteArray();
  }

  /** Throws {@link IllegalArgumentException} unless the stream has exactly the given length. */
  public static byte[] decompress(ByteBuffer compressed, int plainBytes) {
    try (Inflater inflater = new Inflater()) {
      inflater.setInput(compressed);
      byte[] plain = new byte[plainBytes];
      if (inflater.inflate(plain) != plainBytes
          || inflater.inflate(new byte[1]) > 0
          || !inflater.finished()) {
        throw new IllegalArgumentException("the compressed data does not have its stated length");
      }
      return plain;
    } catch (DataFormatException e) {
      throw new IllegalArgumentException("the data is not a zlib stream", e);
    }
  }
}
