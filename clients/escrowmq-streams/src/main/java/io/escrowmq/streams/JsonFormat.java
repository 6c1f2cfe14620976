package io.escrowmq.streams;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.escrowmq.light.internal.JsonElement;
import io.escrowmq.light.internal.payload.JsonLibrary;
import io.escrowmq.light.internal.payload.PayloadWriter;
import io.escrowmq.light.internal.payload.RequiredPrimitives;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.ObjectReader;
import tools.jackson.databind.ObjectWriter;
import tools.jackson.databind.SerializationFeature;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;

/**
 * The JSON format of one type. Two formats for the same type are equal. Uses Jackson 3, or Jackson
 * 2 if the application has only that version or its Jackson annotations are too old for Jackson 3.
 */
final class JsonFormat<V> implements Format<V> {
  /**
   * Matches Jackson's error for a primitive without a value. That error is reworded, because it
   * recommends a Jackson setting that users of this format cannot change.
   */
  private static final Pattern MISSING_PRIMITIVE =
      Pattern.compile(
          "(?s).*?into type `?(\\w+)`?.*FAIL_ON_NULL_FOR_PRIMITIVES.*?(?:\\[\"([^\"]*)\"]\\))?");

  private final Type type;
  private final Binding<V> jackson;
  private final Format<V> forState = Format.of(this::encode, this::decodeState);

  /** A class, or a list of its instances. */
  private record Type(Class<?> element, boolean isList) {}

  /** Jackson's writer and reader of one type. */
  private record Binding<V>(
      Library library, Function<V, byte[]> writer, Function<byte[], V> reader) {}

  private JsonFormat(Type type) {
    this.type = type;
    this.jackson = jackson(type);
  }

  static <V> Format<V> of(Class<V> type) {
    return new JsonFormat<>(new Type(type, false));
  }

  static <V> Format<List<V>> ofList(Class<V> elements) {
    return new JsonFormat<>(new Type(elements, true));
  }

  private static <V> Binding<V> jackson(Type type) {
    try {
      return Jackson3.of(type);
    } catch (LinkageError without3) {
      try {
        return Jackson2.of(type);
      } catch (LinkageError without2) {
        without3.addSuppressed(without2);
        throw new IllegalStateException(
            "Format.json needs Jackson: add tools.jackson.core:jackson-databind, with the"
                + " version of jackson-annotations that it requires",
            without3);
      }
    }
  }

  /** The mapper of one Jackson version, with the knowledge about the classes that it writes. */
  private record Library(
      Function<Object, String> writer,
      BiFunction<String, Class<?>, Object> reader,
      Function<byte[], Object> treeReader,
      PayloadWriter classes)
      implements JsonLibrary {

    @Override
    public String write(Object value) {
      return writer.apply(value);
    }

    @Override
    public Object read(String json, Class<?> type) {
      return reader.apply(json, type);
    }

    /** Returns valid JSON as text. Only Jackson decodes a byte-order mark or UTF-16. */
    String text(byte[] json) {
      boolean plain = json[0] > 0 && (json.length == 1 || json[1] != 0);
      return plain ? new String(json, UTF_8) : write(treeReader.apply(json));
    }
  }

  private static final class Jackson3 {
    private static final JsonMapper MAPPER =
        JsonMapper.builder()
            .addModule(new SimpleModule().setDeserializerModifier(new AbsentPrimitiveModifier()))
            .disable(DeserializationFeature.ACCEPT_FLOAT_AS_INT)
            .enable(DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES)
            .enable(SerializationFeature.ORDER_MAP_ENTRIES_BY_KEYS)
            // Otherwise state without getters would be stored as {}.
            .enable(SerializationFeature.FAIL_ON_EMPTY_BEANS)
            .build();
    private static final Library LIBRARY =
        new Library(
            MAPPER::writeValueAsString,
            (json, type) -> MAPPER.readValue(json, type),
            json -> MAPPER.readTree(json),
            new PayloadWriter());

    static <V> Binding<V> of(Type given) {
      var types = MAPPER.getTypeFactory();
      var type =
          given.isList()
              ? types.constructCollectionType(List.class, given.element())
              : types.constructType(given.element());
      ObjectReader reader = MAPPER.readerFor(type);
      ObjectWriter writer = MAPPER.writerFor(type);
      return new Binding<>(LIBRARY, writer::writeValueAsBytes, bytes -> reader.<V>readValue(bytes));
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
                com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_NULL_FOR_PRIMITIVES,
                com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_TRAILING_TOKENS,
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
    private static final Library LIBRARY =
        new Library(
            value -> unchecked(() -> MAPPER.writeValueAsString(value)),
            (json, type) -> unchecked(() -> MAPPER.readValue(json, type)),
            json -> unchecked(() -> MAPPER.readTree(json)),
            new PayloadWriter());

    static <V> Binding<V> of(Type given) {
      var types = MAPPER.getTypeFactory();
      var type =
          given.isList()
              ? types.constructCollectionType(List.class, given.element())
              : types.constructType(given.element());
      var reader = MAPPER.readerFor(type);
      var writer = MAPPER.writerFor(type);
      return new Binding<>(
          LIBRARY,
          value -> unchecked(() -> writer.writeValueAsBytes(value)),
          bytes -> unchecked(() -> reader.<V>readValue(bytes)));
    }

    private interface Call<T> {
      T run() throws IOException;
    }

    private static <T> T unchecked(Call<T> call) {
      try {
        return call.run();
      } catch (IOException e) {
        throw new UncheckedIOException(e.getMessage(), e);
      }
    }
  }

  /** Adds no type ids: the writer knows the declared type, and keys must keep their bytes. */
  @Override
  public byte[] encode(V value) {
    byte[] bytes = jackson.writer().apply(value);
    jackson.library().classes().check(value, type.element(), jackson.library());
    return bytes;
  }

  @Override
  public V decode(byte[] bytes) {
    V value = read(bytes);
    requirePrimitives(jackson.library().text(bytes), value, jackson.library().write(value));
    return value;
  }

  /** Returns the format that reads the application's own state. */
  Format<V> forState() {
    return forState;
  }

  /**
   * State lacks the fields that its class has gained, and those that release 1.2 did not write. If
   * the state also has a member that the class has lost, a field may have been renamed.
   */
  private V decodeState(byte[] bytes) {
    V value = read(bytes);
    String stored = jackson.library().text(bytes);
    String rewritten = jackson.library().write(value);
    if (!stored.equals(rewritten) && !memberPaths(rewritten).containsAll(memberPaths(stored))) {
      requirePrimitives(stored, value, rewritten);
    }
    return value;
  }

  /** Returns the paths of the members at all depths. The items of an array share one path. */
  private static Set<String> memberPaths(String json) {
    Set<String> paths = new HashSet<>();
    if (json.stripLeading().startsWith("{")) {
      JsonElement.rawMembers(json)
          .forEach((name, member) -> {
            paths.add(name);
            memberPaths(member).forEach(inner -> paths.add(name + "/" + inner));
          });
    } else if (json.stripLeading().startsWith("[")) {
      JsonElement.rawItems(json).forEach(item -> paths.addAll(memberPaths(item)));
    }
    return paths;
  }

  private void requirePrimitives(String received, V value, String rewritten) {
    RequiredPrimitives.missing(received, value, rewritten)
        .ifPresent(problem -> {
          throw new IllegalArgumentException(
              "the JSON is not a valid " + type.element().getName() + ": " + problem);
        });
  }

  private V read(byte[] bytes) {
    try {
      return jackson.reader().apply(bytes);
    } catch (RuntimeException e) {
      Matcher missing = MISSING_PRIMITIVE.matcher(String.valueOf(e.getMessage()));
      if (!missing.matches()) {
        throw e;
      }
      IllegalArgumentException explained =
          new IllegalArgumentException(
              ("the JSON of %s has no value for the %s field %s. If the field was added after the"
                      + " data was written, or is optional, give it a wrapper type such as Long instead"
                      + " of long, and handle null")
                  .formatted(
                      type.element().getName(),
                      missing.group(1),
                      Objects.requireNonNullElse(missing.group(2), "of an array")));
      // Jackson's exception is suppressed instead of being the cause, because a parked task would
      // show the cause with its inapplicable advice.
      explained.addSuppressed(e);
      throw explained;
    }
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof JsonFormat<?> that && type.equals(that.type);
  }

  @Override
  public int hashCode() {
    return type.hashCode();
  }
}
