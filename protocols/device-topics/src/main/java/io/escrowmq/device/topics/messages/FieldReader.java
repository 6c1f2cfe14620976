package io.escrowmq.device.topics.messages;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;

/**
 * Reads what a {@link FieldWriter} wrote. Throws {@link BufferUnderflowException} at the end. Not
 * thread-safe.
 */
public final class FieldReader {

  private final ByteBuffer in;

  /** At the beginning. */
  public FieldReader(byte[] bytes) {
    this.in = ByteBuffer.wrap(bytes);
  }

  /** A number of 1 to 8 bytes; of fewer than 8 it is not negative. */
  public long number(int bytes) {
    long value = 0;
    for (int i = 0; i < bytes; i++) {
      value = (value << Byte.SIZE) | (in.get() & 0xFF);
    }
    return value;
  }

  /** A number of 1 to 3 bytes, or of 4 that was an int. */
  public int small(int bytes) {
    return (int) number(bytes);
  }

  /** A text. */
  public String text() {
    return new String(binary(), UTF_8);
  }

  /** Bytes after their number. */
  public byte[] binary() {
    byte[] bytes = new byte[small(2)];
    in.get(bytes);
    return bytes;
  }
}
