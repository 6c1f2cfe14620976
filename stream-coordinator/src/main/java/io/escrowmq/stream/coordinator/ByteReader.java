package io.escrowmq.stream.coordinator;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.nio.ByteBuffer;
import java.util.ArrayList;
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

  private final ByteBuffer in;
  private int items;

  public ByteReader(ByteBuffer bytes) {
    in = bytes.duplicate();
  }

  public ByteReader(byte[] bytes) {
    in = ByteBuffer.wrap(bytes);
  }

  public long number() {
    long value = 0;
    for (int shift = 0; shift < Long.SIZE && in.hasRemaining(); shift += 7) {
      byte next = in.get();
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
    int length = count();
    if (length > in.remaining()) {
      throw malformed(length + " bytes are announced, and " + in.remaining() + " follow");
    }
    return take(length);
  }

  /** All that is left. */
  public byte[] rest() {
    return take(in.remaining());
  }

  public boolean hasMore() {
    return in.hasRemaining();
  }

  public String text() {
    byte[] bytes = bytes();
    return bytes.length == 0 ? "" : new String(bytes, UTF_8);
  }

  public <T> List<T> list(Function<ByteReader, T> each) {
    int count = between(0, Math.min(in.remaining(), MOST_ITEMS - items));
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

  private byte[] take(int length) {
    byte[] bytes = length == 0 ? EMPTY : new byte[length];
    in.get(bytes);
    return bytes;
  }

  private IllegalArgumentException malformed(String why) {
    return new IllegalArgumentException("unreadable at byte " + in.position() + ": " + why);
  }
}
