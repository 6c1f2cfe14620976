package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/** Wraps the application's JSON library with null handling, a size limit and error messages. */
record PayloadCodec(SagaJson json) {
  static final String NULL = "null";

  private static final int MAX_BYTES = 256 << 10;

  String write(String description, @Nullable Object value) {
    String text;
    try {
      text = value == null ? NULL : json.write(value);
    } catch (Exception e) { // any exception from the application's library
      throw new IllegalArgumentException(
          description + " cannot be written as JSON: " + e.getMessage(), e);
    }
    int bytes = text.getBytes(UTF_8).length;
    if (bytes > MAX_BYTES) {
      throw new IllegalArgumentException(
          description
              + " has "
              + bytes
              + " bytes, but the limit is 256 KiB: store the data elsewhere and send a reference");
    }
    return text;
  }

  @Nullable Object read(String description, String text, Type type) {
    try {
      return text.equals(NULL) ? null : json.read(text, type);
    } catch (Exception e) { // any exception from the application's library
      throw new IllegalArgumentException(
          description + " is not a valid " + type.getTypeName() + ": " + e.getMessage(), e);
    }
  }
}
