package io.escrowmq.spi.protocol.security;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * A password hash as {@code mosquitto_passwd} writes it: {@code $6$SALT$HASH} is the SHA-512 of the
 * password followed by the salt, and {@code $7$ITERATIONS$SALT$HASH} is PBKDF2 with HMAC-SHA512.
 * Salt and hash are in Base64. Immutable.
 */
final class PasswordHash {

  /**
   * The maximum number of PBKDF2 iterations. Logins are verified on an event loop, which 10,000
   * iterations block for about 10 ms.
   */
  static final int MAX_ITERATIONS = 10_000;

  private static final int HASH_BYTES = 64;
  private static final Pattern FORM =
      Pattern.compile(
          "\\$(?:6|7\\$([1-9][0-9]{0,8}))\\$([A-Za-z0-9+/=]{4,344})\\$([A-Za-z0-9+/=]{88})");

  /** 0 for the plain SHA-512. */
  private final int iterations;

  private final byte[] salt;
  private final byte[] hash;

  private PasswordHash(int iterations, byte[] salt, byte[] hash) {
    this.iterations = iterations;
    this.salt = salt;
    this.hash = hash;
  }

  /** Returns empty if the text is not a supported hash. */
  static Optional<PasswordHash> parse(String text) {
    Matcher parts = FORM.matcher(text);
    if (!parts.matches()) {
      return Optional.empty();
    }
    int iterations = parts.group(1) == null ? 0 : Integer.parseInt(parts.group(1));
    try {
      byte[] salt = Base64.getDecoder().decode(parts.group(2));
      byte[] hash = Base64.getDecoder().decode(parts.group(3));
      return iterations <= MAX_ITERATIONS && hash.length == HASH_BYTES
          ? Optional.of(new PasswordHash(iterations, salt, hash))
          : Optional.empty();
    } catch (IllegalArgumentException notBase64) {
      return Optional.empty();
    }
  }

  boolean matches(String password) {
    try {
      return MessageDigest.isEqual(hash, iterations == 0 ? sha512(password) : pbkdf2(password));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime does not support SHA-512", e);
    }
  }

  private byte[] sha512(String password) throws GeneralSecurityException {
    MessageDigest digest = MessageDigest.getInstance("SHA-512");
    digest.update(password.getBytes(UTF_8));
    return digest.digest(salt);
  }

  private byte[] pbkdf2(String password) throws GeneralSecurityException {
    return SecretKeyFactory.getInstance("PBKDF2WithHmacSHA512")
        .generateSecret(
            new PBEKeySpec(password.toCharArray(), salt, iterations, HASH_BYTES * Byte.SIZE))
        .getEncoded();
  }
}
