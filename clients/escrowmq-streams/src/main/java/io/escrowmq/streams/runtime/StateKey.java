package io.escrowmq.streams.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** A serialized key. Immutable. */
public final class StateKey implements Comparable<StateKey> {
  /** The maximum size of a key, in bytes. */
  public static final int MAX_BYTES = 512;

  private final byte[] bytes;
  private final int hash;

  /**
   * The length and the first 16 bytes are copied into fields, so that most comparisons avoid a
   * cache miss on the array.
   */
  private final int length;

  private final long firstWord;
  private final long secondWord;
  private @Nullable String text;

  /**
   * Takes ownership of the array.
   *
   * @throws IllegalArgumentException if the array is too long
   */
  public StateKey(byte[] bytes) {
    if (bytes.length > MAX_BYTES) {
      throw new IllegalArgumentException(
          "a key may have at most " + MAX_BYTES + " bytes, not " + bytes.length);
    }
    this.bytes = bytes;
    this.hash = Arrays.hashCode(bytes);
    this.length = bytes.length;
    this.firstWord = wordAt(bytes, 0);
    this.secondWord = wordAt(bytes, Long.BYTES);
  }

  /**
   * Reads the eight bytes at index {@code from} as a big-endian number. Bytes beyond the array's
   * end count as zero.
   */
  private static long wordAt(byte[] bytes, int from) {
    long word = 0;
    for (int i = from; i < from + Long.BYTES; i++) {
      word = (word << Byte.SIZE) | (i < bytes.length ? bytes[i] & 0xFF : 0);
    }
    return word;
  }

  int length() {
    return length;
  }

  /** Returns the key's bytes, which must not be modified. */
  public byte[] bytes() {
    return bytes;
  }

  /**
   * Returns the key's partition. State is stored by partition, so this function must never change
   * ({@code docs/internals/formats/streams.md}).
   */
  public int partition(int partitions) {
    return (int) (((hash * 0x9E3779B9L) & 0xFFFFFFFFL) * partitions >>> Integer.SIZE);
  }

  /**
   * Returns the key as a message's ordering key, or an empty string if the key is not valid UTF-8
   * or contains a control character.
   */
  public String text() {
    String known = text;
    if (known == null) {
      String decoded = new String(bytes, UTF_8);
      known = fitsProperty(decoded) ? decoded : "";
      text = known;
    }
    return known;
  }

  private static boolean fitsProperty(String decoded) {
    for (int i = 0; i < decoded.length(); i++) {
      if (Character.isISOControl(decoded.charAt(i)) || decoded.charAt(i) == '\uFFFD') {
        return false;
      }
    }
    return true;
  }

  /**
   * Returns the hash that selects the output queue. It is the same for all results of this key, and
   * equals the hash that a producer computes for the key's text.
   */
  int queue() {
    return text().isEmpty() ? hash : text().hashCode();
  }

  @Override
  public int compareTo(StateKey other) {
    if (firstWord != other.firstWord) {
      return Long.compareUnsigned(firstWord, other.firstWord);
    }
    return secondWord != other.secondWord
        ? Long.compareUnsigned(secondWord, other.secondWord)
        : Arrays.compareUnsigned(bytes, other.bytes);
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof StateKey that
        && firstWord == that.firstWord
        && secondWord == that.secondWord
        && length == that.length
        && (length <= 2 * Long.BYTES || Arrays.equals(bytes, that.bytes));
  }

  @Override
  public int hashCode() {
    return hash;
  }
}
