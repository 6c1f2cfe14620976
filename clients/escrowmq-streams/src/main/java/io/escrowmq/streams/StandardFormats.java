package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Arrays;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The formats that need no library. */
final class StandardFormats {
  static final Format<String> TEXT =
      new OfFunctions<>(StandardFormats::utf8, StandardFormats::text);
  static final Format<Long> LONGS =
      new OfFunctions<>(it -> utf8(it.toString()), it -> Long.valueOf(text(it).strip()));
  static final Format<Double> DOUBLES =
      new OfFunctions<>(it -> utf8(it.toString()), it -> Double.valueOf(text(it)));
  static final Format<byte[]> BYTES = new OfFunctions<>(byte[]::clone, byte[]::clone);

  private StandardFormats() {}

  record OfFunctions<V>(Function<V, byte[]> encoder, Function<byte[], V> decoder)
      implements Format<V> {
    @Override
    public byte[] encode(V value) {
      return encoder.apply(value);
    }

    @Override
    public V decode(byte[] bytes) {
      return decoder.apply(bytes);
    }
  }

  private static byte[] utf8(String text) {
    return text.getBytes(UTF_8);
  }

  private static String text(byte[] bytes) {
    String text = new String(bytes, UTF_8);
    if (text.indexOf('\uFFFD') >= 0 && !Arrays.equals(utf8(text), bytes)) {
      throw new IllegalArgumentException(
          "the bytes are not UTF-8 (they may be UTF-16 or a legacy code page); configure"
              + " the sender to use UTF-8");
    }
    return text.startsWith("\uFEFF") ? text.substring(1) : text;
  }

  /** Rejects a null result of an application's function or format. */
  static <V> V requirePresent(@Nullable V value, String description) {
    if (value == null) {
      throw new IllegalArgumentException(description + " is null");
    }
    return value;
  }

  static <V> V decoded(Format<V> format, byte[] bytes) {
    return requirePresent(format.decode(bytes), "the value that the format decoded");
  }
}
