package io.escrowmq.dev.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;

/**
 * Packets out of their parts: an {@code Integer} is one byte, a {@code Short} two, a {@code Long}
 * four, a {@code String} a text after its length, and an array its bytes or its parts. Stateless.
 */
public final class Wire {

  private Wire() {}

  /** The parts one after the other. */
  public static byte[] bytes(Object... parts) {
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    for (Object part : parts) {
      out.writeBytes(
          switch (part) {
            case Integer one -> new byte[] {one.byteValue()};
            case Short two -> new byte[] {(byte) (two >> 8), two.byteValue()};
            case Long four -> bytes((short) (four >> 16), four.shortValue());
            case String text -> bytes((short) text.getBytes(UTF_8).length, text.getBytes(UTF_8));
            case byte[] raw -> raw;
            case Object[] several -> bytes(several);
            default -> throw new IllegalArgumentException("no part of a packet: " + part);
          });
    }
    return out.toByteArray();
  }

  /** The parts after their length: properties, or a packet without its first byte. */
  public static byte[] counted(Object... parts) {
    byte[] bytes = bytes(parts);
    ByteArrayOutputStream out = new ByteArrayOutputStream();
    int rest = bytes.length;
    for (; rest > 0x7F; rest >>= 7) {
      out.write(rest & 0x7F | 0x80);
    }
    out.write(rest);
    out.writeBytes(bytes);
    return out.toByteArray();
  }

  /** A whole packet. */
  public static byte[] packet(int first, Object... parts) {
    return bytes(first, counted(parts));
  }
}
