package io.escrowmq.light.internal.payload;

import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.Type;
import java.lang.reflect.WildcardType;
import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Finds the objects within a payload whose JSON does not tell their class from the other classes
 * that the same place can hold. Thread-safe.
 */
final class Subtypes {
  private final TypeIds typeIds;
  private final Map<List<Class<?>>, Optional<String>> losses = new ConcurrentHashMap<>();

  Subtypes(TypeIds typeIds) {
    this.typeIds = typeIds;
  }

  /** Describes the loss, if a reader of the declared class does not get the value's class. */
  Optional<String> lossOf(Object value, Class<?> declared, JsonSamples samples) {
    Class<?> actual = value.getClass();
    if (actual == declared || !isPolymorphic(declared) || !declared.isInstance(value)) {
      return Optional.empty();
    }
    return losses.computeIfAbsent(
        List.of(declared, actual),
        it ->
            actual.isAnonymousClass()
                    || typeIds.hasId(value, samples)
                    || samples.roundTrip(value, declared).filter(actual::isInstance).isPresent()
                ? Optional.empty()
                : Optional.of(
                    "The JSON of a %s does not say which subtype of %s it is, so it does not arrive with its class. Annotate %s with @JsonTypeInfo"
                        .formatted(
                            actual.getName(), declared.getName(), declared.getSimpleName())));
  }

  /** An open interface is no choice between types: receivers read it into a class of their own. */
  private static boolean isPolymorphic(Class<?> declared) {
    return PayloadParts.isObject(declared)
        && (declared.isSealed()
            ? declared.getPermittedSubclasses().length > 1
            : !Modifier.isAbstract(declared.getModifiers()));
  }

  /** Returns the class that a type declares for a value, or for the elements of a container. */
  static Class<?> elementClass(Type type) {
    if (type instanceof Class<?> plain) {
      return plain.isArray() ? elementClass(plain.getComponentType()) : plain;
    }
    if (type instanceof WildcardType wildcard) {
      return elementClass(wildcard.getUpperBounds()[0]);
    }
    if (type instanceof ParameterizedType generic && generic.getRawType() instanceof Class<?> raw) {
      Type[] arguments = generic.getActualTypeArguments();
      return PayloadFields.isLibraryClass(raw) && arguments.length > 0
          ? elementClass(arguments[arguments.length - 1])
          : raw;
    }
    return Object.class;
  }

  /** Returns a sealed type that elements of different classes share, or else {@code Object}. */
  static Class<?> sealedSupertype(Collection<? extends @Nullable Object> elements) {
    Class<?> first = null;
    for (Object element : elements) {
      if (element != null && first == null) {
        first = element.getClass();
      } else if (element != null && first != null && element.getClass() != first) {
        return supertypes(first)
            .filter(it -> it.isSealed() && it.isInstance(element))
            .findFirst()
            .orElse(Object.class);
      }
    }
    return Object.class;
  }

  private static Stream<Class<?>> supertypes(Class<?> type) {
    return Stream.<Class<?>>concat(
            Stream.ofNullable(type.getSuperclass()), Arrays.stream(type.getInterfaces()))
        .flatMap(it -> Stream.concat(Stream.of(it), supertypes(it)));
  }
}
