package io.escrowmq.json;

import com.fasterxml.jackson.annotation.JsonIgnore;
import io.escrowmq.json.JsonLibrary.Erased;
import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The fields and elements of a payload's objects. Thread-safe. */
public final class PayloadParts {
  private static final ClassValue<List<Field>> GENERIC_FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> actual) {
          Class<?> type = namedClass(actual);
          return fields(type).stream()
              .filter(it -> type.getTypeParameters().length > 0 && hasVariable(it.getGenericType()))
              .filter(it -> !it.isAnnotationPresent(JsonIgnore.class) && it.trySetAccessible())
              .toList();
        }
      };

  private PayloadParts() {}

  /** Returns the fields with an object's state. Bytecode enhancers start their own with $$. */
  static List<Field> fields(Class<?> type) {
    List<Field> fields = new ArrayList<>();
    for (Class<?> level = type; level != null; level = level.getSuperclass()) {
      Stream.of(level.getDeclaredFields())
          .filter(it -> (it.getModifiers() & (Modifier.STATIC | Modifier.TRANSIENT)) == 0)
          .filter(it -> !it.isSynthetic() && !it.getName().startsWith("$$"))
          .forEach(fields::add);
    }
    return fields;
  }

  /** Returns the fields of a generic class whose types depend on its type arguments. */
  public static List<Field> genericFields(Class<?> type) {
    return GENERIC_FIELDS.get(type);
  }

  /** Returns the value of an accessible field. */
  public static @Nullable Object read(Field field, Object owner) {
    try {
      return field.get(owner);
    } catch (IllegalAccessException e) {
      throw new IllegalStateException(field + " was accessible before", e);
    }
  }

  /** Whether the value is a collection, a map, an array of objects or an optional. */
  public static boolean isContainer(Object value) {
    return value instanceof Collection
        || value instanceof Map
        || value instanceof Object[]
        || value instanceof Optional;
  }

  /** Returns the elements of a {@linkplain #isContainer container}, or the values of a map. */
  public static Collection<? extends @Nullable Object> elements(Object container) {
    return switch (container) {
      case Map<?, ?> map -> map.values();
      case Optional<?> optional -> optional.stream().toList();
      case Object[] array -> Arrays.asList(array);
      default -> (Collection<?>) container;
    };
  }

  static boolean isOfJdk(Class<?> type) {
    return type.getPackageName().startsWith("java.");
  }

  /** Returns the class that an anonymous class or a generated proxy stands for. */
  public static Class<?> namedClass(Class<?> type) {
    Class<?> parent = type.getSuperclass();
    boolean proxy =
        parent != null
            && type.getEnclosingClass() == null
            && type.getName().startsWith(parent.getName() + "$");
    return parent != null && (proxy || type.isAnonymousClass()) ? parent : type;
  }

  /** Returns the type of a value with {@link Erased} arguments; {@code Object} if it has none. */
  static Type erasedType(Object value, JsonLibrary library) {
    Class<?> type = namedClass(value.getClass());
    Class<?>[] arguments = new Class<?>[type.getTypeParameters().length];
    Arrays.fill(arguments, Erased.class);
    if (arguments.length == 0 && !isOfJdk(type)) {
      return Object.class;
    }
    return switch (value) {
      case Map<?, ?> _ -> library.parameterize(Map.class, Object.class, Erased.class);
      case Collection<?> _ -> library.parameterize(Collection.class, Erased.class);
      default -> arguments.length == 0 ? Object.class : library.parameterize(type, arguments);
    };
  }

  /** Returns the class of the first value that an object holds for a type parameter. */
  static Class<?> argumentOf(TypeVariable<?> parameter, Object owner) {
    for (Field field : genericFields(owner.getClass())) {
      Type type = field.getGenericType();
      Object value = read(field, owner);
      while (value != null && isContainer(value) && type instanceof ParameterizedType generic) {
        type = List.of(generic.getActualTypeArguments()).getLast();
        value = elements(value).isEmpty() ? null : elements(value).iterator().next();
      }
      if (value != null && type.equals(parameter) && !isContainer(value)) {
        return namedClass(value.getClass());
      }
    }
    return Object.class;
  }

  static boolean hasVariable(Type type) {
    return switch (type) {
      case ParameterizedType generic ->
          Stream.of(generic.getActualTypeArguments()).anyMatch(PayloadParts::hasVariable);
      case WildcardType wildcard -> hasVariable(wildcard.getUpperBounds()[0]);
      case GenericArrayType array -> hasVariable(array.getGenericComponentType());
      default -> type instanceof TypeVariable;
    };
  }
}
