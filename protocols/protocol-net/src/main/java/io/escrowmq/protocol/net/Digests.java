package io.escrowmq.protocol.net;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** Computes the digests that protocols use. Stateless. */
public final class Digests {

  private Digests() {}

  /** Returns the SHA-256 digest of the string's UTF-8 encoding. */
  public static byte[] sha256(String text) {
    return sha256(text.getBytes(UTF_8));
  }

  /** Returns the SHA-256 digest of the bytes. */
  public static byte[] sha256(byte[] bytes) {
    return digest("SHA-256", ByteBuffer.wrap(bytes));
  }

  /** Returns the MD5 digest in upper-case hexadecimal. The buffer is not modified. */
  public static String md5Hex(ByteBuffer bytes) {
    return HexFormat.of().withUpperCase().formatHex(digest("MD5", bytes.duplicate()));
  }

  private static byte[] digest(String algorithm, ByteBuffer bytes) {
    try {
      MessageDigest digest = MessageDigest.getInstance(algorithm);
      digest.update(bytes);
      return digest.digest();
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("this Java runtime does not provide " + algorithm, e);
    }
  }
}
