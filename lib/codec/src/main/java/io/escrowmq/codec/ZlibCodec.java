package io.escrowmq.codec;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.util.zip.DataFormatException;
import java.util.zip.Deflater;
import java.util.zip.Inflater;

/** Compresses data whose uncompressed length is stored beside the zlib stream. Stateless. */
public final class ZlibCodec {
  private static final int BUFFER_BYTES = 16 << 10;

  private ZlibCodec() {}

  /** Compresses at the fastest level. */
  public static byte[] compress(byte[] plain) {
    return compress(plain, Deflater.BEST_SPEED);
  }

  /** Compresses at a level from 1 (fastest) to 9 (smallest). */
  public static byte[] compress(byte[] plain, int level) {
    return compress(plain, level, () -> {});
  }

  /** Compresses at the fastest level, and runs the callback after each 16 KiB of input. */
  public static byte[] compressInSlices(byte[] plain, Runnable afterSlice) {
    return compress(plain, Deflater.BEST_SPEED, afterSlice);
  }

  private static byte[] compress(byte[] plain, int level, Runnable afterSlice) {
    ByteArrayOutputStream out = new ByteArrayOutputStream(plain.length / 2);
    Deflater deflater = new Deflater(level);
    try {
      byte[] buffer = new byte[BUFFER_BYTES];
      for (int from = 0; from < plain.length; from += BUFFER_BYTES) {
        deflater.setInput(plain, from, Math.min(BUFFER_BYTES, plain.length - from));
        while (!deflater.needsInput()) {
          out.write(buffer, 0, deflater.deflate(buffer));
        }
        afterSlice.run();
      }
      deflater.finish();
      while (!deflater.finished()) {
        out.write(buffer, 0, deflater.deflate(buffer));
      }
    } finally {
      deflater.end();
    }
    return out.toByteArray();
  }

  /**
   * Decompresses a stream, and verifies its checksum.
   *
   * @param plainBytes the uncompressed length. That many bytes are allocated at once, so the caller
   *     must limit a length that comes from untrusted input
   * @throws IllegalArgumentException unless the stream is valid and has exactly that length
   */
  public static byte[] decompress(ByteBuffer compressed, int plainBytes) {
    Inflater inflater = new Inflater();
    try {
      inflater.setInput(compressed.duplicate());
      byte[] plain = new byte[plainBytes];
      if (inflater.inflate(plain) != plainBytes
          || inflater.inflate(new byte[1]) > 0
          || !inflater.finished()) {
        throw new IllegalArgumentException("the compressed data does not have its declared size");
      }
      return plain;
    } catch (DataFormatException e) {
      throw new IllegalArgumentException("the data cannot be decompressed: " + e.getMessage(), e);
    } finally {
      inflater.end();
    }
  }
}
