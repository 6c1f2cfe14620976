package io.escrowmq.protocol.remoting.wire;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.io.JsonStringEncoder;

/**
 * Serializes maps, collections, strings, numbers and booleans to JSON for official clients. Also
 * supports the non-standard keys that this protocol uses: unquoted numbers ({@code {0:"..."}}) and
 * whole objects ({@code {{"topic":"t"}:{...}}}).
 */
public final class JsonWriter {
  private final StringBuilder out = new StringBuilder(256);

  private JsonWriter() {}

  /** A value that is already serialized and is written verbatim. */
  public record RawJson(String text) {
    @Override
    public String toString() {
      return text;
    }
  }

  /** Builds an object from alternating names and values. Members with a null value are omitted. */
  public static Map<Object, Object> object(@Nullable Object... namesAndValues) {
    Map<Object, Object> members = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      Object value = namesAndValues[i + 1];
      if (value != null) {
        members.put(Objects.requireNonNull(namesAndValues[i]), value);
      }
    }
    return members;
  }

  /** Builds an object with one member for each element of a stream. */
  public static <T> Map<Object, Object> object(
      Stream<T> each, Function<T, Object> name, Function<T, Object> value) {
    Map<Object, Object> members = new LinkedHashMap<>();
    each.forEach(it -> members.put(name.apply(it), value.apply(it)));
    return members;
  }

  /** Serializes a value to a string. */
  public static String text(Object value) {
    JsonWriter writer = new JsonWriter();
    writer.write(value);
    return writer.out.toString();
  }

  /** Serializes a value to UTF-8. */
  public static byte[] bytes(Object value) {
    return text(value).getBytes(StandardCharsets.UTF_8);
  }

  private void write(Object value) {
    switch (value) {
      case String text -> quote(text);
      case Map<?, ?> object -> {
        String separator = "{";
        for (Map.Entry<?, ?> member : object.entrySet()) {
          out.append(separator);
          write(member.getKey());
          out.append(':');
          write(member.getValue());
          separator = ",";
        }
        out.append(object.isEmpty() ? "{}" : "}");
      }
      case Collection<?> list -> {
        String separator = "[";
        for (Object element : list) {
          out.append(separator);
          write(element);
          separator = ",";
        }
        out.append(list.isEmpty() ? "[]" : "]");
      }
      default -> out.append(value);
    }
  }

  private void quote(String text) {
    out.append('"');
    JsonStringEncoder.getInstance().quoteAsString(text, out);
    out.append('"');
  }
}
