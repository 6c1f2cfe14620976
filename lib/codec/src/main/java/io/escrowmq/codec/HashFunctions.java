package io.escrowmq.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.zip.CRC32C;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * The JDK's digests and checksums, without checked exceptions. The methods are thread-safe; a
 * returned {@link MessageDigest} or {@link Mac} is not.
 */
public final class HashFunctions {

  private static final String HMAC_SHA256 = "HmacSHA256";

  private HashFunctions() {}

  public static MessageDigest newSha256() {
    return newDigest("SHA-256");
  }

  public static byte[] sha256(byte[] bytes) {
    return newSha256().digest(bytes);
  }

  /** Returns the SHA-256 digest of the string's UTF-8 encoding. */
  public static byte[] sha256(String text) {
    return sha256(text.getBytes(UTF_8));
  }

  /** Returns the MD5 digest in upper-case hexadecimal. The buffer is not modified. */
  public static String md5Hex(ByteBuffer bytes) {
    MessageDigest digest = newDigest("MD5");
    digest.update(bytes.duplicate());
    return HexFormat.of().withUpperCase().formatHex(digest.digest());
  }

  /**
   * Returns a new digest for a standard algorithm name, such as {@code MD5}.
   *
   * @throws IllegalStateException if the Java runtime lacks the algorithm
   */
  public static MessageDigest newDigest(String algorithm) {
    try {
      return MessageDigest.getInstance(algorithm);
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java runtime lacks " + algorithm, e);
    }
  }

  /**
   * Returns a new HMAC-SHA256 that is initialized with the key.
   *
   * @throws IllegalArgumentException if the key is empty
   */
  public static Mac newHmacSha256(byte[] key) {
    try {
      Mac mac = Mac.getInstance(HMAC_SHA256);
      mac.init(new SecretKeySpec(key, HMAC_SHA256));
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("the Java runtime lacks " + HMAC_SHA256, e);
    }
  }

  /** Returns the CRC-32C of the remaining bytes of the buffers, and consumes those bytes. */
  public static int crc32c(ByteBuffer... parts) {
    CRC32C crc = new CRC32C();
    for (ByteBuffer part : parts) {
      crc.update(part);
    }
    return (int) crc.getValue();
  }
}
