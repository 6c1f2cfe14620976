package io.escrowmq.light.internal.payload;

import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists the Java fields of a deserialized payload. Thread-safe. */
final class PayloadFields {
  /** The fields of the JDK's classes and of JSON trees do not correspond to JSON members. */
  private static final Pattern LIBRARY_CLASS =
      Pattern.compile("(java|tools\\.jackson|com\\.fasterxml\\.jackson)\\.");

  private static final ClassValue<Map<String, Field>> FIELDS =
      new ClassValue<>() {
        @Override
        protected Map<String, Field> computeValue(Class<?> type) {
          return find(type);
        }
      };

  private PayloadFields() {}

  /**
   * Returns the fields by their {@link #normalized} names. Fields that reflection cannot read, such
   * as those of the JDK's classes, are omitted.
   */
  static Map<String, Field> of(Object value) {
    return FIELDS.get(value.getClass());
  }

  static Map<String, Field> ofClass(Class<?> type) {
    return FIELDS.get(type);
  }

  /** Returns the value of a field that {@link #of} has listed. */
  static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(field + " was accessible before", e);
    }
  }

  /** Returns the form of a name that is the same under all common naming strategies. */
  static String normalized(String name) {
    return name.replace("_", "").replace("-", "").replace(".", "").toLowerCase(Locale.ROOT);
  }

  static boolean isLibraryClass(Class<?> type) {
    return LIBRARY_CLASS.matcher(type.getName()).lookingAt();
  }

  private static Map<String, Field> find(Class<?> type) {
    Map<String, Field> fields = new LinkedHashMap<>();
    for (Class<?> level = type; level != null; level = level.getSuperclass()) {
      for (Field field : level.getDeclaredFields()) {
        if (isData(field) && !isLibraryClass(level) && field.trySetAccessible()) {
          fields.putIfAbsent(normalized(field.getName()), field);
        }
      }
    }
    return Collections.unmodifiableMap(fields);
  }

  private static boolean isData(Field field) {
    return (field.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0
        && !field.isSynthetic()
        && Arrays.stream(field.getAnnotations())
            .map(Annotation::annotationType)
            .noneMatch(type -> type.getSimpleName().equals("JsonIgnore"));
  }
}
