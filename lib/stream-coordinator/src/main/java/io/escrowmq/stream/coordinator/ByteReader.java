package io.escrowmq.stream.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/**
 * Reads what {@link ByteWriter} wrote, and believes no length. Every method throws {@link
 * IllegalArgumentException} for bytes that are cut off or make no sense. Not thread-safe.
 */
public final class ByteReader {
  /** Most items of all lists together: a few bytes must not ask for much memory. */
  private static final int MOST_ITEMS = 300_000;

  private static final byte[] EMPTY = {};

  private final byte[] in;
  private final int end;
  private int at;
  private int items;

  public ByteReader(ByteBuffer bytes) {
    if (bytes.hasArray()) {
      in = bytes.array();
      at = bytes.arrayOffset() + bytes.position();
    } else {
      in = new byte[bytes.remaining()];
      bytes.duplicate().get(in);
    }
    end = at + bytes.remaining();
  }

  public ByteReader(byte[] bytes) {
    this(bytes, 0, bytes.length);
  }

  ByteReader(byte[] bytes, int from, int to) {
    in = bytes;
    at = from;
    end = to;
  }

  public long number() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && at < end; shift += 7) {
      byte next = in[at++];
      value |= (long) (next & 0x7F) << shift;
      if (next >= 0) {
        return (value >>> 1) ^ -(value & 1);
      }
    }
    throw malformed("a number has no end");
  }

  /** A number within these bounds, which are included. */
  public int between(int least, int most) {
    long value = number();
    if (value < least || value > most) {
      throw malformed("a number is " + value + ", and has to be " + least + " to " + most);
    }
    return (int) value;
  }

  /** A number that is not negative. */
  public int count() {
    return between(0, Integer.MAX_VALUE);
  }

  public boolean flag() {
    return between(0, 1) == 1;
  }

  public byte[] bytes() {
    return raw(count());
  }

  /** So many bytes. */
  byte[] raw(int length) {
    at += announced(length);
    return length == 0 ? EMPTY : Arrays.copyOfRange(in, at - length, at);
  }

  /** All that is left. */
  public byte[] rest() {
    return raw(remaining());
  }

  public boolean hasMore() {
    return at < end;
  }

  public String text() {
    int length = announced(count());
    at += length;
    return length == 0 ? "" : new String(in, at - length, length, UTF_8);
  }

  public <T> List<T> list(Function<ByteReader, T> each) {
    int count = between(0, Math.min(remaining(), MOST_ITEMS - items));
    items += count;
    List<T> all = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      all.add(each.apply(this));
    }
    return all;
  }

  public List<String> texts() {
    return list(ByteReader::text);
  }

  public Map<String, Long> numbers() {
    Map<String, Long> named = new HashMap<>();
    list(it -> Map.entry(it.text(), it.number()))
        .forEach(it -> named.put(it.getKey(), it.getValue()));
    return named;
  }

  public <T> Optional<T> optional(Function<ByteReader, T> read) {
    return flag() ? Optional.of(read.apply(this)) : Optional.empty();
  }

  /** Reads the number of the format, with which a row begins. */
  ByteReader version(int known) {
    long version = number();
    if (version != known) {
      throw malformed("it has the format " + version + ", and this release knows " + known);
    }
    return this;
  }

  int remaining() {
    return end - at;
  }

  private int announced(int length) {
    if (length > remaining()) {
      throw malformed(length + " bytes are announced, and " + remaining() + " follow");
    }
    return length;
  }

  private IllegalArgumentException malformed(String why) {
    return new IllegalArgumentException("unreadable at byte " + at + ": " + why);
  }
}
