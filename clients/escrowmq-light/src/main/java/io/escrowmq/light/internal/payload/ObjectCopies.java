package io.escrowmq.light.internal.payload;

import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.math.BigDecimal;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates shallow copies of a payload's object that differ in one field, so that the application's
 * own object is never modified, and compares objects with their copies.
 */
final class ObjectCopies {
  private static final Logger log = LoggerFactory.getLogger(ObjectCopies.class);

  private static final Map<Class<?>, UnaryOperator<Object>> CHANGES =
      Map.of(
          String.class, it -> "1" + it,
          Boolean.class, it -> !(Boolean) it,
          Character.class, it -> (char) ((Character) it ^ 1),
          Byte.class, it -> (byte) ~(Byte) it,
          Short.class, it -> (short) ~(Short) it,
          Integer.class, it -> (Integer) it + 1_000_003,
          Long.class, it -> (Long) it + 1_000_003,
          Float.class, it -> (Float) it * 2 + 1_003,
          Double.class, it -> (Double) it * 2 + 1_003,
          BigDecimal.class, it -> ((BigDecimal) it).add(BigDecimal.valueOf(1_003)));

  private static final int MAX_COMPARED_DEPTH = 4;

  private ObjectCopies() {}

  /** Whether two values are equal, or are objects without {@code equals} whose data is equal. */
  static boolean haveSameData(@Nullable Object one, @Nullable Object other) {
    return haveSameData(one, other, 0);
  }

  private static boolean haveSameData(@Nullable Object one, @Nullable Object other, int depth) {
    if (depth > MAX_COMPARED_DEPTH || Objects.deepEquals(one, other)) {
      return true;
    }
    if (one == null || other == null || one.getClass() != other.getClass()) {
      return false;
    }
    if (!PayloadParts.isObject(one.getClass())) {
      return one instanceof Number && one.toString().equals(other.toString()); // atomic numbers
    }
    return PayloadFields.of(one).values().stream()
        .allMatch(field -> {
          Object value = PayloadFields.read(field, other);
          return (value != null && !FieldRoles.holdsData(field, value))
              || haveSameData(PayloadFields.read(field, one), value, depth + 1);
        });
  }

  /** Returns another value for the same field; null unless the value is a text or a number. */
  static @Nullable Object changed(Object value) {
    UnaryOperator<Object> change = CHANGES.get(value.getClass());
    return change == null ? null : change.apply(value);
  }

  /** Returns a copy with the given value; empty for a record, or if the JVM forbids the copy. */
  static Optional<Object> with(Object original, Field field, @Nullable Object value) {
    try {
      Object copy = allocate(original.getClass());
      for (Class<?> level = original.getClass(); level != null; level = level.getSuperclass()) {
        for (Field each : level.getDeclaredFields()) {
          if (!Modifier.isStatic(each.getModifiers()) && each.trySetAccessible()) {
            each.set(copy, each.equals(field) ? value : each.get(original));
          }
        }
      }
      return Optional.of(copy);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError e) {
      log.debug("A {} cannot be copied", original.getClass(), e);
      return Optional.empty();
    }
  }

  /**
   * Creates an instance without running its constructors. The module {@code jdk.unsupported}
   * exports the factory for serialization libraries (JEP 260); javac warns about direct calls.
   */
  private static Object allocate(Class<?> type) throws ReflectiveOperationException {
    Class<?> factory = Class.forName("sun.reflect.ReflectionFactory");
    Object constructor =
        factory
            .getMethod("newConstructorForSerialization", Class.class, Constructor.class)
            .invoke(
                factory.getMethod("getReflectionFactory").invoke(null),
                type,
                Object.class.getConstructor());
    return ((Constructor<?>) constructor).newInstance();
  }
}
