package io.escrowmq.archive.format;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.storage.Bytes;
import java.nio.ByteBuffer;
import java.security.MessageDigest;

/** The checksums and digests of the archive. Stateless. */
public final class ObjectChecksums {

  private static final int SLICE_BYTES = 64 << 10;

  private ObjectChecksums() {}

  public static Bytes sha256(byte[] content) {
    return Bytes.wrap(digestInSlices("SHA-256", content));
  }

  /** Returns the digest for the header {@code Content-MD5}. */
  public static byte[] md5(byte[] content) {
    return digestInSlices("MD5", content);
  }

  /**
   * Computes the digest in slices. A single update has no safepoint, so digesting a whole object at
   * once would prolong a GC pause of the server.
   */
  private static byte[] digestInSlices(String algorithm, byte[] content) {
    MessageDigest digest = HashFunctions.newDigest(algorithm);
    int from = 0;
    while (from < content.length) {
      int length = Math.min(SLICE_BYTES, content.length - from);
      digest.update(content, from, length);
      from += length;
    }
    return digest.digest();
  }

  static int crc32c(byte[] bytes, int from, int length) {
    return HashFunctions.crc32c(ByteBuffer.wrap(bytes, from, length));
  }
}
