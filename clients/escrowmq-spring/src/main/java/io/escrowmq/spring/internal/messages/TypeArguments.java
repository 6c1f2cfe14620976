package io.escrowmq.spring.internal.messages;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.escrowmq.json.PayloadOrigin;
import io.escrowmq.json.PayloadParts;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.net.URLDecoder;
import java.net.URLEncoder;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.core.ResolvableType;

/**
 * The type arguments of a generic payload, which the sender infers from the payload's values.
 *
 * <p>The header has the body's CRC-32 and then an entry for each class that occurs, separated by
 * spaces: {@code 1c291ca3 0=shop.Deposit/shop.Entry}. An entry's path has the index of the type
 * parameter at each level, or {@code e} for the elements of a container. Its value lists the class
 * and its supertypes, by declared type name or else by binary name, URL-encoded; it is empty for a
 * value of the JDK. The checksum exposes a header that another program has copied to a new body.
 */
public final class TypeArguments {
  public static final String HEADER = "ESCROW_TYPE_ARGUMENTS";

  /**
   * The step of a path that leads to the elements of a collection, array or optional, or to the
   * values of a map.
   */
  public static final String ELEMENTS = "e";

  /** The most steps of a path. */
  public static final int MAX_DEPTH = 6;

  /** A longer header is omitted, so that the other headers keep most of their 32 KB. */
  private static final int MAX_CHARS = 8_000;

  /**
   * One class that a payload has in the place of a type argument.
   *
   * @param names of the class and its supertypes; empty for a value of the JDK
   */
  public record Argument(String path, List<String> names) {}

  private TypeArguments() {}

  static Optional<String> headerOf(Object payload, byte[] body) {
    if (PayloadParts.genericFields(payload.getClass()).isEmpty()) {
      return Optional.empty();
    }
    Map<String, Set<Class<?>>> found = new LinkedHashMap<>();
    addArguments("", payload, 1, found);
    StringBuilder header = new StringBuilder(PayloadOrigin.checksum(body));
    found.forEach((path, classes) ->
        classes.stream()
            .map(
                type -> namesOf(type).map(it -> URLEncoder.encode(it, UTF_8)).collect(joining("/")))
            .distinct()
            .forEach(names -> header.append(' ').append(path).append('=').append(names)));
    return Optional.of(header.toString()).filter(it -> it.length() <= MAX_CHARS);
  }

  /** Returns the entries of a header; empty if the header does not belong to the body. */
  public static String entriesOf(String header, byte[] body) {
    String prefix = PayloadOrigin.checksum(body) + " ";
    return header.startsWith(prefix) ? header.substring(prefix.length()) : "";
  }

  /** Parses the result of {@link #entriesOf}; a malformed entry makes all arguments unknown. */
  public static List<Argument> parse(String entries) {
    List<Argument> arguments = new ArrayList<>();
    for (String entry : entries.split(" ", -1)) {
      int equals = entry.indexOf('=');
      if (equals < 1 || entry.matches("(?s).*%(?!\\p{XDigit}{2}).*")) {
        return List.of();
      }
      List<String> names =
          Stream.of(entry.substring(equals + 1).split("/", -1))
              .filter(it -> !it.isEmpty())
              .map(it -> URLDecoder.decode(it, UTF_8))
              .toList();
      arguments.add(new Argument(entry.substring(0, equals), names));
    }
    return arguments;
  }

  /** Returns the name of a class in the header; empty for arrays and the classes of the JDK. */
  public static Optional<String> nameOf(Class<?> type) {
    Map<String, String> headers = PayloadType.headersOf(type);
    return Optional.ofNullable(
        headers.getOrDefault(PayloadType.CLASS_HEADER, headers.get(PayloadType.HEADER)));
  }

  /**
   * Whether a class is a type argument. A JSON tree, like a class of the JDK, can hold any data.
   */
  public static boolean isNamed(Class<?> type) {
    return nameOf(type).isPresent() && !type.getName().contains(".jackson.databind.");
  }

  /** Whether a sender can infer a type argument of the class, because a field holds its values. */
  public static boolean isInferred(Class<?> type, int index) {
    return PayloadParts.genericFields(type).stream()
        .anyMatch(field -> mentions(field.getGenericType(), field, type, index));
  }

  private static boolean mentions(Type type, Field field, Class<?> owner, int index) {
    return type instanceof TypeVariable<?> variable
        ? indexOf(variable, field, owner) == index
        : partsOf(type).stream().anyMatch(part -> mentions(part, field, owner, index));
  }

  private static List<Type> partsOf(Type type) {
    if (type instanceof ParameterizedType generic) {
      return List.of(generic.getActualTypeArguments());
    }
    if (type instanceof WildcardType wildcard) {
      return List.of(wildcard.getUpperBounds());
    }
    return type instanceof GenericArrayType array
        ? List.of(array.getGenericComponentType())
        : List.of();
  }

  /** Returns the type parameter of the owner that a field's variable stands for, or -1. */
  private static int indexOf(TypeVariable<?> variable, Field field, Class<?> owner) {
    Class<?> declaring = field.getDeclaringClass();
    int index = List.of(declaring.getTypeParameters()).indexOf(variable);
    if (declaring == owner || index < 0) {
      return index;
    }
    Type passed = ResolvableType.forClass(owner).as(declaring).getGeneric(index).getType();
    return List.of(owner.getTypeParameters()).indexOf(passed);
  }

  private static Stream<String> namesOf(Class<?> type) {
    if (!isNamed(type)) {
      return Stream.empty();
    }
    List<Class<?>> all = new ArrayList<>();
    for (Class<?> level = type; level != null; level = level.getSuperclass()) {
      all.add(level);
    }
    for (int i = 0; i < all.size(); i++) {
      all.addAll(Arrays.asList(all.get(i).getInterfaces()));
    }
    return all.stream().flatMap(it -> nameOf(it).stream()).distinct();
  }

  private static void addArguments(
      String prefix, Object owner, int depth, Map<String, Set<Class<?>>> found) {
    if (!PayloadParts.genericFields(owner.getClass()).isEmpty()) {
      forEachArgument(owner, List.of(), (index, value) -> add(prefix + index, value, depth, found));
    }
  }

  private static void add(
      String path, @Nullable Object value, int depth, Map<String, Set<Class<?>>> found) {
    if (value == null || depth > MAX_DEPTH) {
      return;
    }
    if (!PayloadParts.isContainer(value)) {
      found
          .computeIfAbsent(path, it -> new LinkedHashSet<>())
          .add(PayloadParts.namedClass(value.getClass()));
      addArguments(path + ".", value, depth + 1, found);
      return;
    }
    PayloadParts.elements(value).forEach(it -> add(path + "." + ELEMENTS, it, depth + 1, found));
  }

  /**
   * Passes each value whose declared type is a type parameter of the owner, with its index.
   *
   * @param outer the objects that lead to the owner; a reference back to them is not followed
   */
  @SuppressWarnings("ReferenceEquality") // the equals of a cyclic object may not end
  private static void forEachArgument(
      Object owner, List<Object> outer, BiConsumer<Integer, Object> action) {
    if (outer.size() > MAX_DEPTH / 2 || outer.stream().anyMatch(it -> it == owner)) {
      return;
    }
    List<Object> owners = Stream.concat(outer.stream(), Stream.of(owner)).toList();
    Class<?> actual = owner.getClass();
    Class<?> type = actual.isAnonymousClass() ? actual.getSuperclass() : actual;
    for (Field field : PayloadParts.genericFields(type)) {
      match(
          field.getGenericType(),
          PayloadParts.read(field, owner),
          owners,
          (variable, value) -> {
            int index = indexOf(variable, field, type);
            if (index >= 0) {
              action.accept(index, value);
            }
          });
    }
  }

  /** Follows a declared type and its value to the values of the type's variables. */
  private static void match(
      Type type,
      @Nullable Object value,
      List<Object> owners,
      BiConsumer<TypeVariable<?>, Object> action) {
    List<Type> parts = partsOf(type);
    if (value == null) {
      return;
    }
    if (type instanceof TypeVariable<?> variable) {
      action.accept(variable, value);
    } else if (type instanceof WildcardType) {
      match(parts.get(0), value, owners, action);
    } else if (!parts.isEmpty() && PayloadParts.isContainer(value)) {
      PayloadParts.elements(value)
          .forEach(it -> match(parts.get(parts.size() - 1), it, owners, action));
    } else if (type instanceof ParameterizedType it && it.getRawType() == value.getClass()) {
      forEachArgument(
          value, owners, (index, inner) -> match(parts.get(index), inner, owners, action));
    }
  }
}
