package io.escrowmq.streams.runtime.responses;

import com.github.luben.zstd.ZstdInputStreamNoFinalizer;
import io.escrowmq.light.internal.StoredMessage;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import net.jpountz.lz4.LZ4Factory;
import net.jpountz.lz4.LZ4FrameInputStream;
import net.jpountz.xxhash.XXHashFactory;

/**
 * Decompresses the body of an input message. The flags and frame formats are those of Apache
 * RocketMQ's {@code MessageSysFlag}, {@code Lz4Compressor} and {@code ZstdCompressor}.
 */
public final class BodyDecompressor {
  private static final int COMPRESSION_BITS = 0x701;
  private static final int LZ4 = 0x101;
  private static final int ZSTD = 0x201;

  private BodyDecompressor() {}

  static boolean isCompressed(int systemFlag) {
    return (systemFlag & COMPRESSION_BITS) != 0;
  }

  /**
   * Returns the body as the producer's application wrote it.
   *
   * @throws IllegalStateException if the body is damaged, or larger than 64 MiB when decompressed
   */
  public static byte[] decompress(byte[] body, int systemFlag) {
    int compression = systemFlag & COMPRESSION_BITS;
    if (compression != LZ4 && compression != ZSTD) {
      return StoredMessage.decompress(ByteBuffer.wrap(body), systemFlag);
    }
    String name = compression == LZ4 ? "LZ4" : "Zstandard";
    byte[] plain;
    try (InputStream in = compression == LZ4 ? Lz4.open(body) : Zstd.open(body)) {
      plain = in.readNBytes(StoredMessage.MAX_DECOMPRESSED_BYTES + 1);
    } catch (IOException | RuntimeException e) {
      throw new IllegalStateException(
          "the body is marked as compressed with " + name + ", but its data is damaged: " + e, e);
    } catch (LinkageError e) {
      throw new IllegalStateException(
          "the body is compressed with %s, whose library cannot be loaded; add the dependency %s"
              .formatted(
                  name, compression == LZ4 ? "at.yawk.lz4:lz4-java" : "com.github.luben:zstd-jni"),
          e);
    }
    if (plain.length > StoredMessage.MAX_DECOMPRESSED_BYTES) {
      throw new IllegalStateException("the decompressed body is larger than 64 MiB");
    }
    return plain;
  }

  /** A class of its own, so that the LZ4 library is loaded only for a body that needs it. */
  private static final class Lz4 {
    static InputStream open(byte[] body) throws IOException {
      // The pure Java decoder checks all bounds, and needs no native access.
      return new LZ4FrameInputStream(
          new ByteArrayInputStream(body),
          LZ4Factory.safeInstance().safeDecompressor(),
          XXHashFactory.safeInstance().hash32());
    }
  }

  /** A class of its own, so that the Zstandard library is loaded only for a body that needs it. */
  private static final class Zstd {
    static InputStream open(byte[] body) throws IOException {
      return new ZstdInputStreamNoFinalizer(new ByteArrayInputStream(body));
    }
  }
}
