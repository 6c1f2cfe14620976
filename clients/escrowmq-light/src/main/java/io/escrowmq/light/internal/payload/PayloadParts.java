package io.escrowmq.light.internal.payload;

import java.lang.reflect.Field;
import java.lang.reflect.GenericArrayType;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.TypeVariable;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Lists the objects within a payload that is about to be written. Thread-safe. */
public final class PayloadParts {

  /** Libraries fail on deeper nesting, unless they write the objects of a cycle as references. */
  public static final int MAX_DEPTH = 64;

  /** Hibernate's collections would query the database if they were inspected. */
  private static final Pattern OPAQUE_CLASS =
      Pattern.compile("org\\.hibernate\\.|.*\\$(\\$|HibernateProxy)");

  private static final ClassValue<Kind> KINDS =
      new ClassValue<>() {
        @Override
        protected Kind computeValue(Class<?> type) {
          return kindOf(type);
        }
      };

  private static final ClassValue<List<Field>> GENERIC_FIELDS =
      new ClassValue<>() {
        @Override
        protected List<Field> computeValue(Class<?> actual) {
          Class<?> type = actual.isAnonymousClass() ? actual.getSuperclass() : actual;
          return PayloadFields.ofClass(type).values().stream()
              .filter(field -> type.getTypeParameters().length > 0)
              .filter(field -> hasVariable(field.getGenericType()))
              .filter(field -> !WriteDeclaration.of(field, type).excluded())
              .toList();
        }
      };

  private static final List<Object> ABSENT_NUMBERS =
      List.of(OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty());

  private enum Kind {
    CONTAINER,
    OBJECT,
    OTHER
  }

  private PayloadParts() {}

  private static Kind kindOf(Class<?> type) {
    if (type.isHidden() || OPAQUE_CLASS.matcher(type.getName()).lookingAt()) {
      return Kind.OTHER;
    }
    if (Collection.class.isAssignableFrom(type)
        || Map.class.isAssignableFrom(type)
        || Object[].class.isAssignableFrom(type)
        || type == Optional.class) {
      return Kind.CONTAINER;
    }
    return type.isArray() || Enum.class.isAssignableFrom(type) || PayloadFields.isLibraryClass(type)
        ? Kind.OTHER
        : Kind.OBJECT;
  }

  /** Whether the value is a collection, a map, an array of objects or an optional. */
  public static boolean isContainer(Object value) {
    return KINDS.get(value.getClass()) == Kind.CONTAINER;
  }

  /** Whether the instances of a class hold their state in fields that the application declares. */
  static boolean isObject(Class<?> type) {
    return KINDS.get(type) == Kind.OBJECT;
  }

  /** Returns the elements of a {@linkplain #isContainer container}, or the values of a map. */
  public static Collection<? extends @Nullable Object> elements(Object container) {
    if (container instanceof Map<?, ?> map) {
      return map.values();
    }
    if (container instanceof Optional<?> optional) {
      return optional.stream().toList();
    }
    return container instanceof Object[] array ? Arrays.asList(array) : (Collection<?>) container;
  }

  static boolean isOptionalNumber(Object value) {
    return value instanceof OptionalInt
        || value instanceof OptionalLong
        || value instanceof OptionalDouble;
  }

  /** Whether the value is a container without elements, or an absent number. */
  static boolean isEmpty(Object value) {
    return isContainer(value)
        ? elements(value).isEmpty()
        : isOptionalNumber(value) && ABSENT_NUMBERS.contains(value);
  }

  /** Returns the fields of a generic class whose types depend on its type arguments. */
  public static List<Field> genericFields(Class<?> type) {
    return GENERIC_FIELDS.get(type);
  }

  /** Returns the value of one of the {@link #genericFields}. */
  public static @Nullable Object read(Field field, Object owner) {
    return PayloadFields.read(field, owner);
  }

  private static boolean hasVariable(Type type) {
    if (type instanceof ParameterizedType generic) {
      return Arrays.stream(generic.getActualTypeArguments()).anyMatch(PayloadParts::hasVariable);
    }
    if (type instanceof WildcardType wildcard) {
      return hasVariable(wildcard.getUpperBounds()[0]);
    }
    return type instanceof GenericArrayType array
        ? hasVariable(array.getGenericComponentType())
        : type instanceof TypeVariable;
  }
}
