package io.escrowmq.json;

import java.io.ByteArrayOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.StringWriter;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Writes and reads JSON like the application's mapper, but throws a {@link PayloadException} if a
 * value would be lost or changed. The checks run within the mapper's single pass. Thread-safe.
 */
public final class CheckedJson {
  /** A longer header is omitted, so that the other headers keep most of their 32 KB. */
  private static final int MAX_HEADER_CHARS = 8_000;

  private static final int MAX_PROVEN = 10_000;

  final JsonLibrary library;
  private final Map<Class<?>, PayloadClass> classes = new ConcurrentHashMap<>();

  /** The combinations of a declared type and of classes that have been read back. */
  private final Set<List<Object>> proven = ConcurrentHashMap.newKeySet();

  /**
   * A payload's JSON.
   *
   * @param header the value of {@link PayloadOrigin#HEADER}; null if no class describes the payload
   */
  @SuppressWarnings("ArrayRecordComponent") // the caller owns the array
  public record Written(byte[] body, @Nullable String header) {}

  /** Reads JSON with a library that is not checked. */
  public interface OtherReader {
    /** Returns an instance of the class, or throws any exception. */
    @Nullable Object read(String json, Class<?> type) throws Exception;
  }

  /** The payload with which {@link #requireStrict} tests a library. */
  public static final class Sample {
    public long cents;
  }

  private CheckedJson(JsonLibrary library) {
    this.library = library;
  }

  /** Wraps an {@code ObjectMapper} of Jackson 2 or 3, which itself stays unchanged. */
  public static CheckedJson of(Object mapper) {
    for (Class<?> type = mapper.getClass(); type != null; type = type.getSuperclass()) {
      if (type.getName().equals("tools.jackson.databind.ObjectMapper")) {
        return new CheckedJson(new Jackson3Library(mapper));
      } else if (type.getName().equals("com.fasterxml.jackson.databind.ObjectMapper")) {
        return new CheckedJson(new Jackson2Library(mapper));
      }
    }
    throw new IllegalArgumentException(mapper.getClass() + " is not an ObjectMapper of Jackson");
  }

  /**
   * Refuses code that converts JSON without these checks, unless the code is strict itself.
   *
   * @throws IllegalArgumentException if the reader takes an absent amount for 0
   */
  public static void requireStrict(Object owner, OtherReader reader, String remedy) {
    Object read;
    try {
      read = reader.read("{}", Sample.class);
    } catch (Exception strict) { // any exception of the application's library is a refusal
      return;
    }
    if (read instanceof Sample) {
      throw new IllegalArgumentException(
          owner.getClass().getName() + " reads an absent number of a payload as 0. " + remedy);
    }
  }

  /** Writes the payload of a message, with the type ids that erasure hides from the mapper. */
  public Written write(Object value) {
    WriteCheck check = new WriteCheck(this);
    byte[] plain = emit(value, Object.class, check);
    Type type = prove(value, check);
    byte[] body = type == Object.class ? plain : emit(value, type, _ -> {});
    String header = PayloadOrigin.headerOf(body, check.classes);
    boolean described = !check.classes.isEmpty() && header.length() <= MAX_HEADER_CHARS;
    return new Written(body, described ? header : null);
  }

  /** Writes a value that will be read as the given type. */
  public byte[] write(Object value, Type type) {
    WriteCheck check = new WriteCheck(this);
    byte[] body = emit(value, type, check);
    proveOnce(List.of(type, check.classes), () -> check.checkClasses(readBack(body, type)));
    return body;
  }

  /** Like {@link #write(Object)}, but returns text. */
  public String writeText(Object value) {
    WriteCheck check = new WriteCheck(this);
    String plain = emitText(value, Object.class, check);
    Type type = prove(value, check);
    return type == Object.class ? plain : emitText(value, type, _ -> {});
  }

  /** Returns the type as which a root must be written again to have all type ids, or Object. */
  private Type prove(Object value, WriteCheck check) {
    proveOnce(List.of(check.classes), () -> check.checkClasses(null));
    return check.classes.stream().anyMatch(it -> it.description.typeId() != null)
        ? PayloadParts.erasedType(value, library)
        : Object.class;
  }

  /** Runs a proof, unless it has returned that it holds for all values of the combination. */
  private void proveOnce(List<Object> combination, BooleanSupplier proof) {
    if (!proven.contains(combination) && proof.getAsBoolean() && proven.size() < MAX_PROVEN) {
      proven.add(combination);
    }
  }

  byte[] emit(Object value, Type type, Consumer<Object> visitor) {
    return emit(value, type, new ByteArrayOutputStream(), visitor).toByteArray();
  }

  private <T extends Closeable> T emit(Object value, Type type, T out, Consumer<Object> visitor) {
    try {
      library.write(value, type, out, visitor);
      return out;
    } catch (IOException | RuntimeException e) { // also those of the application's getters
      throw library.explain(e);
    }
  }

  String emitText(Object value, Type type, Consumer<Object> visitor) {
    return emit(value, type, new StringWriter(), visitor).toString();
  }

  /**
   * Reads a payload.
   *
   * @param view the active {@code JsonView}, if any
   */
  public @Nullable Object read(
      byte[] json, Type type, PayloadOrigin origin, @Nullable Class<?> view) {
    try {
      return ScopedValue.where(ReceivedObject.READING, new ReceivedObject.Reading(this, origin))
          .call(() -> library.read(json, type, view));
    } catch (IOException | RuntimeException e) { // also those of the application's constructors
      throw library.explain(e);
    }
  }

  /** Whether the JSON of a class says which subclass it is. */
  public boolean hasTypeId(Class<?> type) {
    return classOf(type).description.typeId() != null;
  }

  PayloadClass classOf(Class<?> type) {
    PayloadClass known = classes.get(type);
    return known != null
        ? known
        : classes.computeIfAbsent(type, _ -> new PayloadClass(type, library));
  }

  Object readBack(byte[] json, Type type) {
    try {
      return Objects.requireNonNullElse(read(json, type, PayloadOrigin.UNKNOWN, null), "");
    } catch (PayloadException e) {
      throw new PayloadException(
          "%s cannot read its own JSON (%s). Use a record, or add a @JsonCreator or setters",
          type.getTypeName(), "" + e.getMessage());
    }
  }
}
