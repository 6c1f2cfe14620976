package io.escrowmq.codec;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.zip.GZIPInputStream;
import java.util.zip.InflaterInputStream;
import java.util.zip.ZipException;

/**
 * The compression formats of clients: gzip for gRPC, zlib for the remoting protocol. A few bytes
 * can expand to gigabytes, so the decompressed length is determined first, in constant memory, and
 * only that many bytes are then decompressed.
 */
public enum CompressionFormat {
  /** The gzip format. */
  GZIP {
    @Override
    InputStream open(InputStream compressed) throws IOException {
      return new GZIPInputStream(compressed);
    }
  },
  /** The zlib format. */
  ZLIB {
    @Override
    InputStream open(InputStream compressed) {
      return new InflaterInputStream(compressed) {
        @Override
        public int read(byte[] to, int offset, int length) throws IOException {
          int count = super.read(to, offset, length);
          // The JDK reports a missing dictionary as the end of the data.
          if (count < 0 && inf.needsDictionary()) {
            throw new ZipException("the data needs a preset dictionary");
          }
          return count;
        }
      };
    }
  };

  /** The limit for a message body that is decompressed for delivery. */
  public static final int MAX_BODY_BYTES = 16 << 20;

  private static final int BUFFER_BYTES = 8 * 1024;
  private static final int ZLIB_MAGIC = 0x78;
  private static final int ZSTD_MAGIC = 0x28B52FFD;
  private static final int LZ4_MAGIC = 0x04224D18;

  /** Returns whether the body starts with the zlib header that RocketMQ's producers write. */
  public static boolean isZlib(ByteBuffer body) {
    return body.hasRemaining() && (body.get(body.position()) & 0xFF) == ZLIB_MAGIC;
  }

  /** Names the format of a body that cannot be decompressed: zstd, lz4 or unknown. */
  public static String unsupportedFormat(ByteBuffer body) {
    return switch (body.remaining() < Integer.BYTES ? 0 : body.getInt(body.position())) {
      case ZSTD_MAGIC -> "zstd";
      case LZ4_MAGIC -> "lz4";
      default -> "unknown";
    };
  }

  abstract InputStream open(InputStream compressed) throws IOException;

  /** Opens a stream of the decompressed bytes. */
  public final InputStream open(ByteBuffer compressed) throws IOException {
    return open(new BufferInputStream(compressed.duplicate()));
  }

  /** Decompresses the first {@code maxBytes} bytes, or all bytes if there are fewer. */
  public final byte[] prefix(ByteBuffer compressed, int maxBytes) throws IOException {
    try (InputStream in = open(compressed)) {
      return in.readNBytes(maxBytes);
    }
  }

  /**
   * Returns the decompressed length, or some value above {@code maxBytes} if the length exceeds
   * that limit.
   *
   * @throws IOException if the input is not in this format
   */
  public final long length(ByteBuffer compressed, long maxBytes) throws IOException {
    long length = 0;
    byte[] buffer = new byte[BUFFER_BYTES];
    try (InputStream plain = open(compressed)) {
      for (int more = plain.read(buffer);
          more >= 0 && length <= maxBytes;
          more = plain.read(buffer)) {
        length += more;
      }
    }
    return length;
  }

  /**
   * Returns the decompressed bytes.
   *
   * @param length the decompressed length, as returned by {@code length()}
   */
  public final byte[] decompress(ByteBuffer compressed, int length) throws IOException {
    byte[] plain = new byte[length];
    try (InputStream in = open(compressed)) {
      if (in.readNBytes(plain, 0, length) < length) {
        throw new EOFException("the decompressed data is shorter than " + length + " bytes");
      }
    }
    return plain;
  }

  /** Reads a buffer without copying the buffer first. */
  private static final class BufferInputStream extends InputStream {
    private final ByteBuffer buffer;

    BufferInputStream(ByteBuffer buffer) {
      this.buffer = buffer;
    }

    @Override
    public int available() {
      return buffer.remaining();
    }

    @Override
    public int read() {
      return buffer.hasRemaining() ? buffer.get() & 0xFF : -1;
    }

    @Override
    public int read(byte[] to, int offset, int length) {
      int count = Math.min(length, buffer.remaining());
      buffer.get(to, offset, count);
      return count == 0 && length > 0 ? -1 : count;
    }
  }
}
