package io.escrowmq.archive.format;

import io.escrowmq.spi.storage.Bytes;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.zip.CRC32C;

/** The checksums and digests of the archive. Stateless. */
public final class ObjectChecksums {

  private ObjectChecksums() {}

  public static Bytes sha256(byte[] content) {
    return Bytes.wrap(digest("SHA-256").digest(content));
  }

  /** Returns the digest for the header {@code Content-MD5}. */
  public static byte[] md5(byte[] content) {
    return digest("MD5").digest(content);
  }

  static int crc32c(byte[] bytes, int from, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, from, length);
    return (int) crc.getValue();
  }

  static MessageDigest digest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime has no " + algorithm, e);
    }
  }
}
