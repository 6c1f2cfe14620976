package io.escrowmq.stream.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.BiConsumer;

/** Writes numbers, texts and lists as {@link ByteReader} reads them. Not thread-safe. */
public final class ByteWriter {
  private byte[] bytes;
  private int size;

  public ByteWriter(int expectedBytes) {
    bytes = new byte[expectedBytes];
  }

  /** Seven bits a byte, the lowest first, with the sign in the lowest bit. */
  public ByteWriter number(long value) {
    room(10);
    long rest = (value << 1) ^ (value >> 63);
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

  /** Their number, then the bytes. */
  public ByteWriter bytes(byte[] value) {
    return number(value.length).raw(value);
  }

  /** Only the bytes. */
  public ByteWriter raw(byte[] value) {
    room(value.length);
    System.arraycopy(value, 0, bytes, size, value.length);
    size += value.length;
    return this;
  }

  public ByteWriter text(String value) {
    return value.isEmpty() ? number(0) : bytes(value.getBytes(UTF_8));
  }

  /** Their number, then each. */
  public <T> ByteWriter list(Collection<T> items, BiConsumer<T, ByteWriter> each) {
    number(items.size());
    items.forEach(item -> each.accept(item, this));
    return this;
  }

  public ByteWriter texts(Collection<String> items) {
    return list(items, (item, out) -> out.text(item));
  }

  /** As a list of names and numbers, in the order of the names. */
  public ByteWriter numbers(Map<String, Long> named) {
    return list(
        new TreeMap<>(named).entrySet(), (it, out) -> out.text(it.getKey()).number(it.getValue()));
  }

  /** As a list of none or one. */
  public <T> ByteWriter optional(Optional<T> item, BiConsumer<T, ByteWriter> write) {
    return list(item.map(List::of).orElse(List.of()), write);
  }

  /** How many bytes are written. */
  public int size() {
    return size;
  }

  public byte[] toArray() {
    return size == bytes.length ? bytes : Arrays.copyOf(bytes, size);
  }

  private void room(int more) {
    if (bytes.length - size < more) {
      bytes = Arrays.copyOf(bytes, Math.max(2 * bytes.length, size + more));
    }
  }
}
