package io.escrowmq.streams;

import java.util.function.Function;

/**
 * How values become bytes and come back. Thread-safe. What is stored is read with the format of the
 * day, so a changed one has to read what the former one wrote. Equal keys must have equal bytes.
 */
public interface Format<V> {
  /** Throws any unchecked exception if the value cannot be written. */
  byte[] encode(V value);

  /** Never null: throws any unchecked exception if the bytes are no such value. */
  V decode(byte[] bytes);

  /** UTF-8. A byte-order mark is left out, and bytes that are no UTF-8 are refused. */
  static Format<String> text() {
    return Formats.TEXT;
  }

  /** Whole numbers as decimal text; counts and sums have it. */
  static Format<Long> longs() {
    return Formats.LONGS;
  }

  /** Numbers as decimal text; averages have it. */
  static Format<Double> doubles() {
    return Formats.DOUBLES;
  }

  /** The bytes as they are. */
  static Format<byte[]> bytes() {
    return Formats.BYTES;
  }

  /**
   * JSON, by Jackson. Members that the type lacks are ignored; a primitive that is null, or missing
   * in a record, is refused, and so is a fraction for a whole number. Of a class, only what has a
   * getter or is public is written. Times are ISO 8601.
   */
  static <V> Format<V> json(Class<V> type) {
    return new JsonFormat<>(type);
  }

  /** One of two functions, for example those of another library. */
  static <V> Format<V> of(Function<V, byte[]> encode, Function<byte[], V> decode) {
    return new Formats.OfFunctions<>(encode, decode);
  }
}
