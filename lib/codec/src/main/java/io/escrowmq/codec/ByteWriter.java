package io.escrowmq.codec;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/**
 * Writes numbers, strings and lists in the encoding that {@link ByteReader} reads. Not thread-safe.
 */
public final class ByteWriter {
  private static final int MAX_UINT16 = 0xFFFF;

  private byte[] bytes;
  private int size;

  public ByteWriter() {
    this(32);
  }

  public ByteWriter(int expectedBytes) {
    bytes = new byte[expectedBytes];
  }

  /**
   * Writes a zigzag varint: seven bits per byte, least significant first, with the sign in the
   * lowest bit.
   */
  public ByteWriter number(long value) {
    return varint((value << 1) ^ (value >> 63));
  }

  /** Writes an unsigned number in groups of seven bits, least significant group first. */
  public ByteWriter varint(long value) {
    ensureCapacity(10);
    long rest = value;
    while ((rest & ~0x7FL) != 0) {
      bytes[size++] = (byte) (rest | 0x80);
      rest >>>= 7;
    }
    bytes[size++] = (byte) rest;
    return this;
  }

  public ByteWriter flag(boolean value) {
    return number(value ? 1 : 0);
  }

  /** Writes the length, then the bytes. */
  public ByteWriter bytes(byte[] value) {
    return number(value.length).raw(value);
  }

  /** Writes the bytes without a length. */
  public ByteWriter raw(byte[] value) {
    ensureCapacity(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
    return this;
  }

  public ByteWriter text(String value) {
    return value.isEmpty() ? number(0) : bytes(value.getBytes(UTF_8));
  }

  /** Writes the item count, then each item. */
  public <T> ByteWriter list(Collection<T> items, BiConsumer<T, ByteWriter> each) {
    number(items.size());
    items.forEach(item -> each.accept(item, this));
    return this;
  }

  public ByteWriter texts(Collection<String> items) {
    return list(items, (item, out) -> out.text(item));
  }

  /** Writes a list of name-number pairs, in name order. */
  public ByteWriter numbers(Map<String, Long> named) {
    return list(
        new TreeMap<>(named).entrySet(), (it, out) -> out.text(it.getKey()).number(it.getValue()));
  }

  /** Writes a list of zero or one items. */
  public <T> ByteWriter optional(Optional<T> item, BiConsumer<T, ByteWriter> write) {
    return list(item.map(List::of).orElse(List.of()), write);
  }

  /** Writes the low 8 bits. */
  public ByteWriter int8(int value) {
    return bigEndian(value, Byte.BYTES);
  }

  /** Writes the low 16 bits, big-endian. */
  public ByteWriter int16(int value) {
    return bigEndian(value, Short.BYTES);
  }

  /** Writes the low 32 bits, big-endian. */
  public ByteWriter int32(long value) {
    return bigEndian(value, Integer.BYTES);
  }

  public ByteWriter int64(long value) {
    return bigEndian(value, Long.BYTES);
  }

  /**
   * Writes the byte 1 or 0. In contrast, {@link #flag} writes a zigzag varint, so true becomes 2.
   */
  public ByteWriter bool(boolean value) {
    return int8(value ? 1 : 0);
  }

  /** Writes a 16-bit length and the bytes. Rejects more than 65,535 bytes. */
  public ByteWriter bytes16(byte[] value) {
    if (value.length > MAX_UINT16) {
      throw new IllegalArgumentException(
          "a field has " + value.length + " bytes, but the maximum is " + MAX_UINT16);
    }
    return int16(value.length).raw(value);
  }

  /** Writes a 32-bit length and the bytes. */
  public ByteWriter bytes32(byte[] value) {
    return int32(value.length).raw(value);
  }

  /** Writes UTF-8 with {@link #bytes16}. */
  public ByteWriter text16(String value) {
    return bytes16(value.getBytes(UTF_8));
  }

  /** Writes a string in the format of {@link java.io.DataOutput#writeUTF}. */
  public ByteWriter modifiedUtf8(String value) {
    ByteWriter encoded = new ByteWriter(value.length());
    for (int i = 0; i < value.length(); i++) {
      char c = value.charAt(i);
      if (c > 0 && c < 0x80) {
        encoded.int8(c);
      } else if (c < 0x800) {
        encoded.int8(0xC0 | (c >> 6)).int8(0x80 | (c & 0x3F));
      } else {
        encoded.int8(0xE0 | (c >> 12)).int8(0x80 | ((c >> 6) & 0x3F)).int8(0x80 | (c & 0x3F));
      }
    }
    return bytes16(encoded.toArray());
  }

  /** Writes a 32-bit count and the items. */
  public <T> ByteWriter list32(Collection<T> items, BiConsumer<T, ByteWriter> each) {
    int32(items.size());
    items.forEach(item -> each.accept(item, this));
    return this;
  }

  /** Returns the number of bytes written. */
  public int size() {
    return size;
  }

  public byte[] toArray() {
    return size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
  }

  private ByteWriter bigEndian(long value, int length) {
    ensureCapacity(length);
    for (int shift = (length - 1) * Byte.SIZE; shift >= 0; shift -= Byte.SIZE) {
      bytes[size++] = (byte) (value >>> shift);
    }
    return this;
  }

  private void ensureCapacity(int more) {
    if (bytes.length - size < more) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + more));
    }
  }
}
