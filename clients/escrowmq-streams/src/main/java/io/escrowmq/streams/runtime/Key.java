package io.escrowmq.streams.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A key as bytes. Immutable. */
public final class Key implements Comparable<Key> {
  /** Most bytes of a key. */
  public static final int MOST_BYTES = 512;

  private final byte[] bytes;
  private final int hash;
  private @Nullable String text;

  /**
   * Takes the array over.
   *
   * @throws IllegalArgumentException if it is empty or too long
   */
  public Key(byte[] bytes) {
    if (bytes.length == 0 || bytes.length > MOST_BYTES) {
      throw new IllegalArgumentException(
          "a key has 1 to " + MOST_BYTES + " bytes, not " + bytes.length);
    }
    this.bytes = bytes;
    this.hash = Arrays.hashCode(bytes);
  }

  /** Not to be changed. */
  public byte[] bytes() {
    return bytes;
  }

  /** State is stored by this, so it must never change ({@code docs/formats/streams.md}). */
  public int partition(int partitions) {
    return (int) (((hash * 0x9E3779B9L) & 0xFFFFFFFFL) * partitions >>> Integer.SIZE);
  }

  /** As the ordering key of a message; empty if it is no text that a property can carry. */
  public String text() {
    String known = text;
    if (known == null) {
      String decoded = new String(bytes, UTF_8);
      boolean fit = decoded.chars().noneMatch(it -> Character.isISOControl(it) || it == '\uFFFD');
      known = fit ? decoded : "";
      text = known;
    }
    return known;
  }

  /** The same for all results of this key, and what a producer takes for its text. */
  int queue() {
    return text().isEmpty() ? hash : text().hashCode();
  }

  @Override
  public int compareTo(Key other) {
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return this == other || other instanceof Key that && Arrays.equals(bytes, that.bytes);
  }

  @Override
  public int hashCode() {
    return hash;
  }
}
