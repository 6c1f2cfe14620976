package io.escrowmq.device.topics.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;

/** Writes one field after the other, numbers with the highest byte first. Not thread-safe. */
public final class FieldWriter {

  private static final int MOST_SHORT = 0xFFFF;

  private byte[] out = new byte[32];
  private int size;

  /** Nothing written. */
  public FieldWriter() {}

  /** The lowest bytes of a number, 1 to 8 of them. */
  public FieldWriter number(long value, int bytes) {
    makeRoom(bytes);
    for (int shift = (bytes - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      out[size++] = (byte) (value >>> shift);
    }
    return this;
  }

  /** UTF-8 after its length in two bytes. */
  public FieldWriter text(String text) {
    return binary(text.getBytes(UTF_8));
  }

  /** Up to 65,535 bytes after their number in two. */
  public FieldWriter binary(byte[] bytes) {
    if (bytes.length > MOST_SHORT) {
      throw new IllegalArgumentException("a field of " + bytes.length + " bytes");
    }
    return number(bytes.length, 2).raw(bytes);
  }

  /** Bytes as they are. */
  public FieldWriter raw(byte[] bytes) {
    makeRoom(bytes.length);
    System.arraycopy(bytes, 0, out, size, bytes.length);
    size += bytes.length;
    return this;
  }

  private void makeRoom(int more) {
    if (more > out.length - size) {
      out = Arrays.copyOf(out, Math.max(2 * out.length, size + more));
    }
  }

  /** All that was written. */
  public byte[] toArray() {
    return Arrays.copyOf(out, size);
  }
}
