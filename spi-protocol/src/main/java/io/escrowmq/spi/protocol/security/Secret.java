package io.escrowmq.spi.protocol.security;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.Optional;

/**
 * A user's secret, or a hash of the secret. The string form is masked, because a secret must not
 * appear in logs. Immutable.
 */
public final class Secret {

  private static final String NO_SECRET = "!";

  /** Matches no password, for a user that logs in only with a certificate. Its hash is "!". */
  public static final Secret NONE = new Secret(NO_SECRET, true);

  private final String text;
  private final boolean hashed;

  /** Wraps a string. */
  public Secret(String text) {
    this(text, false);
  }

  private Secret(String text, boolean hashed) {
    this.text = text;
    this.hashed = hashed;
  }

  /**
   * Wraps a hash from a Mosquitto password file ({@code $6$} or {@code $7$}, with at most 10,000
   * iterations), or {@code !} for {@link #NONE}. Returns empty for any other text.
   */
  public static Optional<Secret> ofHash(String hash) {
    return hash.equals(NO_SECRET)
        ? Optional.of(NONE)
        : PasswordHash.parse(hash).map(_ -> new Secret(hash, true));
  }

  /** Whether only a hash is known. A hash verifies a password, but not a signature. */
  public boolean isHashed() {
    return hashed;
  }

  /** Returns the plain text or the hash, for storage and for computing signatures. */
  public String reveal() {
    return text;
  }

  /** Whether the secret is empty. */
  public boolean isEmpty() {
    return text.isEmpty();
  }

  /** Whether {@code guess} matches the secret or its hash. The comparison takes constant time. */
  public boolean is(String guess) {
    return hashed
        ? PasswordHash.parse(text).filter(hash -> hash.matches(guess)).isPresent()
        : hasText(guess);
  }

  private boolean hasText(String other) {
    return MessageDigest.isEqual(
        text.getBytes(StandardCharsets.UTF_8), other.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Secret secret && hashed == secret.hashed && hasText(secret.text);
  }

  @Override
  public int hashCode() {
    return text.hashCode();
  }

  @Override
  public String toString() {
    return "***";
  }
}
