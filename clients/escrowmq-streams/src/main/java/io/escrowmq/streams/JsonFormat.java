package io.escrowmq.streams;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escrowmq.json.CheckedJson;
import io.escrowmq.json.PayloadException;
import io.escrowmq.json.PayloadOrigin;
import io.escrowmq.light.internal.PropertyCodec;
import java.lang.reflect.Type;
import java.util.List;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;

/**
 * The JSON format of one type. Two formats for the same type are equal. Uses Jackson 3, or Jackson
 * 2 if the application has only that version or its Jackson annotations are too old for Jackson 3.
 */
final class JsonFormat<V> implements Format<V> {
  private final Binding binding;
  private final Format<V> forState =
      Format.of(this::encode, bytes -> decode(bytes, PayloadOrigin.STORED_STATE));

  /** The mapper of one Jackson version, and the type as that version describes it. */
  private record Binding(CheckedJson json, Type type, Class<?> element) {}

  private JsonFormat(Class<?> element, boolean isList) {
    this.binding = bind(element, isList);
  }

  static <V> Format<V> of(Class<V> type) {
    return new JsonFormat<>(type, false);
  }

  static <V> Format<List<V>> ofList(Class<V> elements) {
    return new JsonFormat<>(elements, true);
  }

  private static Binding bind(Class<?> element, boolean isList) {
    try {
      return Jackson3.bind(element, isList);
    } catch (LinkageError without3) {
      try {
        return Jackson2.bind(element, isList);
      } catch (LinkageError without2) {
        without3.addSuppressed(without2);
        throw new IllegalStateException(
            "Format.json needs Jackson: add tools.jackson.core:jackson-databind, with the"
                + " version of jackson-annotations that it requires",
            without3);
      }
    }
  }

  private static final class Jackson3 {
    private static final JsonMapper MAPPER =
        JsonMapper.builder()
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            // Otherwise state without getters would be stored as {}.
            .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .build();
    private static final CheckedJson JSON = CheckedJson.of(MAPPER);

    static Binding bind(Class<?> element, boolean isList) {
      Type list = MAPPER.getTypeFactory().constructCollectionType(List.class, element);
      return new Binding(JSON, isList ? list : element, element);
    }
  }

  /**
   * Configured with the defaults of Jackson 3, so that keys keep their bytes when an application
   * upgrades.
   */
  private static final class Jackson2 {
    private static final ObjectMapper MAPPER =
        com.fasterxml.jackson.databind.json.JsonMapper.builder()
            .findAndAddModules()
            .enable(
                com.fasterxml.jackson.databind.MapperFeature.SORT_PROPERTIES_ALPHABETICALLY,
                com.fasterxml.jackson.databind.MapperFeature
                    .SORT_CREATOR_PROPERTIES_BY_DECLARATION_ORDER)
            .enable(
                com.fasterxml.jackson.databind.DeserializationFeature.READ_ENUMS_USING_TO_STRING)
            .disable(
                com.fasterxml.jackson.databind.DeserializationFeature.ACCEPT_FLOAT_AS_INT,
                com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(
                com.fasterxml.jackson.databind.SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS,
                com.fasterxml.jackson.databind.SerializationFeature.WRITE_ENUMS_USING_TO_STRING)
            .disable(
                com.fasterxml.jackson.databind.SerializationFeature.WRITE_DATES_AS_TIMESTAMPS,
                com.fasterxml.jackson.databind.SerializationFeature.WRITE_DURATIONS_AS_TIMESTAMPS)
            .build();
    private static final CheckedJson JSON = CheckedJson.of(MAPPER);

    static Binding bind(Class<?> element, boolean isList) {
      Type list = MAPPER.getTypeFactory().constructCollectionType(List.class, element);
      return new Binding(JSON, isList ? list : element, element);
    }
  }

  /** Adds no type ids: the writer knows the declared type, and keys must keep their bytes. */
  @Override
  public byte[] encode(V value) {
    return binding.json().write(value, binding.type());
  }

  @Override
  public V decode(byte[] bytes) {
    return decode(bytes, PayloadOrigin.UNKNOWN);
  }

  @SuppressWarnings({"unchecked", "NullAway"}) // the callers refuse the JSON literal null
  V decode(byte[] bytes, PayloadOrigin origin) {
    try {
      return (V) binding.json().read(bytes, binding.type(), origin, null);
    } catch (PayloadException e) {
      throw new IllegalArgumentException(
          "the JSON is not a valid " + binding.element().getName() + ": " + e.getMessage(), e);
    }
  }

  /** Returns the format that reads the application's own state. */
  Format<V> forState() {
    return forState;
  }

  /** Returns the format that reads a message with the given properties. */
  Format<V> forMessage(String properties) {
    String header = PropertyCodec.find(properties, PayloadOrigin.HEADER).orElse(null);
    return Format.of(this::encode, bytes -> decode(bytes, PayloadOrigin.of(header, bytes)));
  }

  /** Checks a table's row against its sender's header, which the repartitioned row lacks. */
  void checkDescribed(byte[] row, String properties) {
    PropertyCodec.find(properties, PayloadOrigin.HEADER)
        .ifPresent(it -> decode(row, PayloadOrigin.of(it, row)));
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JsonFormat<?> that && binding.equals(that.binding);
  }

  @Override
  public int hashCode() {
    return binding.hashCode();
  }
}
