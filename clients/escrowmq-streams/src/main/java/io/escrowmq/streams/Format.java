package io.escrowmq.streams;

import java.util.List;
import java.util.function.Function;

/**
 * Serializes and deserializes values. Implementations must be thread-safe. Stored data is read with
 * the current format, so a changed format must be able to read the data that its predecessor wrote.
 * Equal keys must have equal bytes.
 */
public interface Format<V> {
  /** Serializes a value. May throw any unchecked exception if the value cannot be written. */
  byte[] encode(V value);

  /**
   * Deserializes a value. Never returns null; may throw any unchecked exception if the bytes are
   * not a valid value.
   */
  V decode(byte[] bytes);

  /**
   * Returns the format for UTF-8 text. Decoding drops a byte-order mark and rejects invalid UTF-8.
   */
  static Format<String> text() {
    return StandardFormats.TEXT;
  }

  /** Returns the format for integers as decimal text. Counts and sums use it. */
  static Format<Long> longs() {
    return StandardFormats.LONGS;
  }

  /** Returns the format for floating-point numbers as decimal text. Averages use it. */
  static Format<Double> doubles() {
    return StandardFormats.DOUBLES;
  }

  /** Returns the format that passes bytes through unchanged. */
  static Format<byte[]> bytes() {
    return StandardFormats.BYTES;
  }

  /**
   * Returns a JSON format that uses Jackson. Writing rejects a value that would lose a field; for a
   * class, Jackson writes only public fields and properties with getters. Reading rejects a
   * primitive that is null or missing, and a fraction for an integer, and ignores unknown
   * properties. In stored state, a field that was added to a class other than a record keeps its
   * initial value, unless the state also has a field that the class has lost. Times use ISO 8601.
   */
  static <V> Format<V> json(Class<V> type) {
    return JsonFormat.of(type);
  }

  /** Returns the format for a JSON array of one type, with the rules of {@link #json}. */
  static <V> Format<List<V>> jsonList(Class<V> elements) {
    return JsonFormat.ofList(elements);
  }

  /**
   * Returns a format that combines a value with its message's ordering key, tag, keys and
   * properties. A stream in this format reads that metadata from its input topic, and {@code
   * Stream.to} sets it on the messages that are sent.
   *
   * @param values the format of the body
   */
  static <V> Format<StreamMessage<V>> message(Format<V> values) {
    return new StandardFormats.OfMessages<>(values);
  }

  /**
   * Returns the format for input messages with their id and times in addition to the metadata of
   * {@link #message}. {@code Stream.to} sends only the value and that metadata; the sent message
   * gets a new id and new times.
   *
   * @param values the format of the body
   */
  static <V> Format<InputMessage<V>> input(Format<V> values) {
    return new StandardFormats.OfInputs<>(new StandardFormats.OfMessages<>(values));
  }

  /** Returns a format made of two functions, for example those of another serialization library. */
  static <V> Format<V> of(Function<V, byte[]> encode, Function<byte[], V> decode) {
    return new StandardFormats.OfFunctions<>(encode, decode);
  }
}
