package io.escrowmq.saga;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.json.CheckedJson;
import io.escrowmq.json.PayloadOrigin;
import java.lang.reflect.Type;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;

/** Wraps the application's JSON conversion with null handling, a size limit and error messages. */
record PayloadCodec(SagaJson json) {
  static final String NULL = "null";

  private static final int MAX_BYTES = 256 << 10;

  /** The conversions that have been found strict; a codec may be created for a single call. */
  private static final Set<SagaJson> STRICT =
      Collections.synchronizedSet(Collections.newSetFromMap(new WeakHashMap<>()));

  /** A payload exceeds the limit, which another attempt would not change. */
  static final class TooLargeException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    TooLargeException(String message) {
      super(message);
    }
  }

  record Checked(CheckedJson json) implements SagaJson {
    @Override
    public String write(Object value) {
      return json.writeText(value);
    }

    @Override
    @SuppressWarnings("NullAway") // the application's deserializer may return null
    public Object read(String text, Type type) {
      return json.read(text.getBytes(UTF_8), type, PayloadOrigin.SHARED_CLASS, null);
    }
  }

  PayloadCodec {
    if (!(json instanceof Checked) && !STRICT.contains(json)) {
      CheckedJson.requireStrict(json, json::read, "Use SagaJson.of(mapper)");
      STRICT.add(json);
    }
  }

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
      throw new TooLargeException(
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
