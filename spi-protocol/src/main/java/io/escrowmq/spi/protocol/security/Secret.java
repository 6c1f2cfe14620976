package io.escrowmq.spi.protocol.security;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;

/** A string that must not appear in logs; its string form is masked. Immutable. */
public final class Secret {
  private final String text;

  /** Wraps a string. */
  public Secret(String text) {
    this.text = text;
  }

  /** Returns the plain text, for storage and for computing signatures. */
  public String reveal() {
    return text;
  }

  /** Whether the secret is empty. */
  public boolean isEmpty() {
    return text.isEmpty();
  }

  /** Compares the secret with a text in constant time. */
  public boolean is(String guess) {
    return MessageDigest.isEqual(
        text.getBytes(StandardCharsets.UTF_8), guess.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof Secret secret && is(secret.text);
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
