package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.payload.PayloadVerifier;
import java.lang.reflect.Type;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the application's JSON library with null handling, a size limit, strict reading and error
 * messages.
 */
record PayloadCodec(SagaJson json) {
  static final String NULL = "null";

  private static final Logger log = LoggerFactory.getLogger(PayloadCodec.class);

  private static final int MAX_BYTES = 256 << 10;

  String write(String description, @Nullable Object value) {
    String text;
    try {
      text = value == null ? NULL : json.write(value).strip();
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

  /**
   * Deserializes a value and verifies that no data was lost, which a lenient JSON library would not
   * report.
   */
  @Nullable Object read(String description, String text, Type type) {
    Object value = parse(description, text, type);
    if (type != Object.class) {
      Optional<String> loss =
          PayloadVerifier.firstLoss(
              PayloadVerifier.Strictness.SHARED_TYPE,
              text,
              value,
              rewritten(value),
              other -> String.valueOf(rewritten(parse(description, other, type))));
      if (loss.isPresent()) {
        throw new IllegalArgumentException(invalid(description, type) + loss.get());
      }
    }
    return value;
  }

  private @Nullable Object parse(String description, String text, Type type) {
    try {
      return text.equals(NULL) ? null : json.read(text, type);
    } catch (Exception e) { // any exception from the application's library
      throw new IllegalArgumentException(invalid(description, type) + e.getMessage(), e);
    }
  }

  private static String invalid(String description, Type type) {
    return description + " is not a valid " + type.getTypeName() + ": ";
  }

  /** Returns the value as JSON, or null if the application's library cannot serialize the value. */
  @Nullable String rewritten(@Nullable Object value) {
    if (value == null) {
      return NULL;
    }
    try {
      return json.write(value).strip();
    } catch (Exception e) { // any exception from the application's library
      log.debug("A {} cannot be written, so only its fields are verified", value.getClass(), e);
      return null;
    }
  }
}
