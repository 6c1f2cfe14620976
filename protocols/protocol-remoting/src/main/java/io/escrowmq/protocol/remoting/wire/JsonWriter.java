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
 * Writes JSON as official clients read it: maps, collections, texts, and bare numbers and truth
 * values. It can also write what is not JSON but is spoken on this wire: names that are bare
 * numbers ({@code {0:"..."}}) or whole objects ({@code {{"topic":"t"}:{...}}}).
 */
public final class JsonWriter {
  private final StringBuilder out = new StringBuilder(256);

  private JsonWriter() {}

  /** A value that is in the form of this writer already. */
  public record Written(String text) {
    @Override
    public String toString() {
      return text;
    }
  }

  /** An object of names and values in turn; a value that is null is left out with its name. */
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

  /** An object with a member for each of these. */
  public static <T> Map<Object, Object> object(
      Stream<T> each, Function<T, Object> name, Function<T, Object> value) {
    Map<Object, Object> members = new LinkedHashMap<>();
    each.forEach(it -> members.put(name.apply(it), value.apply(it)));
    return members;
  }

  /** The text of a value. */
  public static String text(Object value) {
    JsonWriter writer = new JsonWriter();
    writer.write(value);
    return writer.out.toString();
  }

  /** The text of a value, in UTF-8. */
  public static byte[] bytes(Object value) {
    return text(value).getBytes(StandardCharsets.UTF_8);
  }

  private void write(Object value) {
    switch (value) {
      case String text -> quote(text);
      case Map<?, ?> object -> {
        String before = "{";
        for (Map.Entry<?, ?> member : object.entrySet()) {
          out.append(before);
          write(member.getKey());
          out.append(':');
          write(member.getValue());
          before = ",";
        }
        out.append(object.isEmpty() ? "{}" : "}");
      }
      case Collection<?> list -> {
        String before = "[";
        for (Object element : list) {
          out.append(before);
          write(element);
          before = ",";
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
