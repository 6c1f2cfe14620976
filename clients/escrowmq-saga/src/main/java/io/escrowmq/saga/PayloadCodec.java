package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.light.internal.payload.JsonLibrary;
import io.escrowmq.light.internal.payload.PayloadVerifier;
import io.escrowmq.light.internal.payload.PayloadWriter;
import io.escrowmq.light.internal.payload.RequiredPrimitives;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Wraps the application's JSON library with null handling, a size limit, complete writing, strict
 * reading and error messages.
 */
record PayloadCodec(SagaJson json) {
  static final String NULL = "null";

  private static final Logger log = LoggerFactory.getLogger(PayloadCodec.class);

  private static final int MAX_BYTES = 256 << 10;

  /** The knowledge about each library's classes; a codec may be created for a single call. */
  private static final Map<SagaJson, PayloadWriter> WRITERS =
      Collections.synchronizedMap(new WeakHashMap<>());

  private record Library(SagaJson json) implements JsonLibrary {
    @Override
    public String write(Object value) throws Exception {
      return json.write(value);
    }

    @Override
    public Object read(String text, Class<?> type) throws Exception {
      return json.read(text, type);
    }
  }

  private PayloadWriter writer() {
    return WRITERS.computeIfAbsent(json, it -> new PayloadWriter());
  }

  private String withTypeIds(Object value) throws Exception {
    String text = json.write(value).strip();
    return writer().withTypeIds(value, () -> text, new Library(json)).orElse(text);
  }

  String write(String description, @Nullable Object value) {
    String text;
    try {
      text = value == null ? NULL : withTypeIds(value);
      if (value != null) {
        writer().check(value, Object.class, new Library(json));
      }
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
      String rewritten = rewritten(value);
      Optional<String> loss =
          PayloadVerifier.firstLoss(
                  PayloadVerifier.Strictness.SHARED_TYPE,
                  text,
                  value,
                  rewritten,
                  other -> String.valueOf(rewritten(parse(description, other, type))))
              .or(() -> RequiredPrimitives.missing(text, value, rewritten));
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
  private @Nullable String rewritten(@Nullable Object value) {
    if (value == null) {
      return NULL;
    }
    try {
      return withTypeIds(value);
    } catch (Exception e) { // any exception from the application's library
      log.debug("A {} cannot be written, so only its fields are verified", value.getClass(), e);
      return null;
    }
  }
}
