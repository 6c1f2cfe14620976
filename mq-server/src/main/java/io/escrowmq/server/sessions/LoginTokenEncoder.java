package io.escrowmq.server.sessions;

import io.escrowmq.codec.HashFunctions;
import java.util.Base64;

/** Encodes random values and hashes for URLs and cookies. */
public final class LoginTokenEncoder {

  private LoginTokenEncoder() {}

  /**
   * Returns the SHA-256 hash of the text in URL-safe Base64 without padding, the encoding of a PKCE
   * code challenge (RFC 7636).
   */
  public static String sha256(String text) {
    return encode(HashFunctions.sha256(text));
  }

  /** Returns the bytes in URL-safe Base64 without padding. */
  public static String encode(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
