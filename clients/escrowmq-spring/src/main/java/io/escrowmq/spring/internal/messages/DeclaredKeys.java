package io.escrowmq.spring.internal.messages;

import io.escrowmq.spring.OutgoingMessage;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ObjectUtils;
import org.springframework.util.ReflectionUtils;

/** Reads the members of a payload that are marked as keys. Thread-safe. */
public final class DeclaredKeys {
  private static final Logger log = LoggerFactory.getLogger(DeclaredKeys.class);

  /** The protocol separates keys by spaces, and properties by control characters. */
  private static final Pattern SEPARATORS = Pattern.compile("[ \\p{Cc}]+");

  private static final ClassValue<List<Function<Object, @Nullable Object>>> MEMBERS =
      new ClassValue<>() {
        @Override
        protected List<Function<Object, @Nullable Object>> computeValue(Class<?> type) {
          try {
            return membersOf(type);
          } catch (IllegalStateException e) {
            // Spring's report of a member whose type is missing, which need not stop a converter.
            log.warn("Messages of {} get no keys from @OutgoingMessage.Key", type.getName(), e);
            return List.of();
          }
        }
      };

  private DeclaredKeys() {}

  /** Returns the words of the keys, in the order of their members' names. */
  public static List<String> of(Object payload) {
    List<Function<Object, @Nullable Object>> members = MEMBERS.get(payload.getClass());
    return members.isEmpty()
        ? List.of()
        : members.stream()
            .flatMap(member -> texts(member.apply(payload)))
            .distinct()
            .flatMap(DeclaredKeys::words)
            .toList();
  }

  /** Splits a text into valid keys. */
  public static Stream<String> words(String text) {
    return SEPARATORS.splitAsStream(text.strip()).filter(word -> !word.isBlank());
  }

  private static Stream<String> texts(@Nullable Object value) {
    if (value == null) {
      return Stream.empty();
    }
    if (value instanceof Optional<?> optional) {
      return texts(optional.orElse(null));
    }
    if (value instanceof Collection<?> values) {
      return values.stream().flatMap(DeclaredKeys::texts);
    }
    return ObjectUtils.isArray(value)
        ? Stream.of(ObjectUtils.toObjectArray(value)).flatMap(DeclaredKeys::texts)
        : Stream.of(value.toString());
  }

  /** A record's component annotates a field and a method of one name, which count as one member. */
  private static List<Function<Object, @Nullable Object>> membersOf(Class<?> type) {
    Map<String, Function<Object, @Nullable Object>> members = new TreeMap<>();
    ReflectionUtils.doWithFields(
        type,
        field -> members.putIfAbsent(field.getName(), reader(field)),
        field -> field.isAnnotationPresent(OutgoingMessage.Key.class));
    for (Method method :
        ReflectionUtils.getUniqueDeclaredMethods(type, ReflectionUtils.USER_DECLARED_METHODS)) {
      if (AnnotationUtils.findAnnotation(method, OutgoingMessage.Key.class) != null) {
        members.put(method.getName(), reader(method));
      }
    }
    return new ArrayList<>(members.values());
  }

  private static Function<Object, @Nullable Object> reader(Field field) {
    ReflectionUtils.makeAccessible(field);
    return payload -> ReflectionUtils.getField(field, payload);
  }

  private static Function<Object, @Nullable Object> reader(Method method) {
    if (method.getParameterCount() > 0 || method.getReturnType() == void.class) {
      throw new IllegalArgumentException(
          "@OutgoingMessage.Key is on "
              + method
              + ", which is no getter; move it to a field or getter");
    }
    ReflectionUtils.makeAccessible(method);
    return payload -> ReflectionUtils.invokeMethod(method, payload);
  }
}
