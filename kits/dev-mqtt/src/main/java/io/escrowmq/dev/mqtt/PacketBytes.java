package io.escrowmq.dev.mqtt;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.ByteArrayOutputStream;

/**
 * Encodes packets from parts: an {@code Integer} is one byte, a {@code Short} two, a {@code Long}
 * four, a {@code String} is length-prefixed UTF-8, and an array contributes its bytes or its parts.
 * Stateless.
 */
public final class PacketBytes {

  private PacketBytes() {}

  /** Concatenates the encoded parts. */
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
            default -> throw new IllegalArgumentException("not a valid part of a packet: " + part);
          });
    }
    return out.toByteArray();
  }

  /**
   * Encodes the parts, preceded by their total length as a variable byte integer. MQTT uses this
   * form for properties, and for a packet after its first byte.
   */
  public static byte[] lengthPrefixed(Object... parts) {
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

  /** Encodes a complete packet. */
  public static byte[] packet(int first, Object... parts) {
    return bytes(first, lengthPrefixed(parts));
  }
}
