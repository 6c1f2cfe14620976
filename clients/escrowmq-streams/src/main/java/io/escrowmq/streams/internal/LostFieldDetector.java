package io.escrowmq.streams.internal;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if encoding and decoding one of a step's first events loses the value of a field, as
 * JSON does with a field that has no getter. Thread-safe.
 */
public final class LostFieldDetector {
  private static final Logger log = LoggerFactory.getLogger(LostFieldDetector.class);
  private static final int CHECKED_EVENTS = 100;

  private final String step;
  private final AtomicInteger remaining = new AtomicInteger(CHECKED_EVENTS);

  public LostFieldDetector(String step) {
    this.step = step;
  }

  /**
   * Compares an event with its encoded and decoded {@code copy}. Checks only the first {@code
   * CHECKED_EVENTS} events.
   */
  public void check(Object event, Supplier<?> copy) {
    if (remaining.get() > 0 && remaining.getAndDecrement() > 0) {
      lostField(event, copy.get())
          .ifPresent(field -> {
            remaining.set(0);
            log.warn(
                "The format of step {} does not keep the field {} of {}, so later steps see the field"
                    + " empty. Add a getter or use a record; if the field is not needed, make it"
                    + " transient",
                step,
                field,
                event.getClass().getName());
          });
    }
  }

  /** Returns the name of a field that has a value in the event but not in its copy. */
  public static Optional<String> lostField(Object event, Object copy) {
    for (Class<?> type = event.getClass(); type != null; type = type.getSuperclass()) {
      for (Field field : type.getDeclaredFields()) {
        if (type.isInstance(copy)
            && isData(field)
            && !isEmpty(field, event)
            && isEmpty(field, copy)) {
          return Optional.of(field.getName());
        }
      }
    }
    return Optional.empty();
  }

  private static boolean isData(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.getDeclaringClass().getName().startsWith("java.")
        && field.trySetAccessible();
  }

  private static boolean isEmpty(Field field, Object owner) {
    try {
      return isEmpty(field.get(owner));
    } catch (IllegalAccessException e) {
      throw new IllegalStateException("field " + field + " was made accessible", e);
    }
  }

  private static boolean isEmpty(@Nullable Object value) {
    return value == null
        || value.equals(false)
        || (value instanceof Number number && number.doubleValue() == 0);
  }
}
