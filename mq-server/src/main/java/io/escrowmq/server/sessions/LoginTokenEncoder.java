package io.escrowmq.server.sessions;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;

/** Encodes random values and hashes for URLs and cookies. */
public final class LoginTokenEncoder {

  private LoginTokenEncoder() {}

  /**
   * Returns the SHA-256 hash of the text in URL-safe Base64 without padding, the encoding of a PKCE
   * code challenge (RFC 7636).
   */
  public static String sha256(String text) {
    try {
      return encode(
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8)));
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("the Java runtime lacks the required algorithm SHA-256", e);
    }
  }

  /** Returns the bytes in URL-safe Base64 without padding. */
  public static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
