package io.escrowmq.light.internal.payload;

import static io.escrowmq.light.internal.payload.PayloadFields.normalized;

import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.Parameter;
import java.net.URI;
import java.net.URL;
import java.time.ZoneId;
import java.time.temporal.TemporalAccessor;
import java.time.temporal.TemporalAmount;
import java.util.Arrays;
import java.util.Calendar;
import java.util.Currency;
import java.util.Date;
import java.util.List;
import java.util.Locale;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Tells the data of a payload class from its helpers and working fields, by their declarations. */
final class FieldRoles {

  private static final List<Class<?>> VALUE_TYPES =
      List.of(
          CharSequence.class,
          Number.class,
          Boolean.class,
          Character.class,
          Enum.class,
          UUID.class,
          TemporalAccessor.class,
          TemporalAmount.class,
          Date.class,
          Calendar.class,
          ZoneId.class,
          Currency.class,
          Locale.class,
          URI.class,
          URL.class);

  /** The application cannot add a getter to these classes. */
  private static final Pattern FRAMEWORK_CLASS =
      Pattern.compile("(org\\.springframework|kotlinx?|scala|groovy|com\\.google|jakarta)\\.");

  /** Libraries whose collections keep their settings and bookkeeping in ordinary fields. */
  private static final Pattern COLLECTION_LIBRARY =
      Pattern.compile("(org\\.(apache|eclipse)|io\\.vavr|it\\.unimi)\\.");

  private static final Pattern HELPER_TYPE =
      Pattern.compile(".*(Logger|Mapper|Formatter|Cache|Lazy|Supplier|Service|Repository)|Log");

  /** Compilers and bytecode enhancers put a dollar sign into the names of their fields. */
  private static final Pattern HELPER_NAME =
      Pattern.compile(".*\\$.*|_?(cache|memoi[sz]ed|lazy).*|.*Cached?|_*hashCode.*");

  private FieldRoles() {}

  /** Whether the field holds a value that a message could carry, unlike a lock or a logger. */
  static boolean holdsData(Field field, Object value) {
    return !FRAMEWORK_CLASS.matcher(field.getDeclaringClass().getName()).lookingAt()
        && !HELPER_NAME.matcher(field.getName()).matches()
        && !HELPER_TYPE.matcher(field.getType().getSimpleName()).matches()
        && (VALUE_TYPES.stream().anyMatch(type -> type.isInstance(value))
            || PayloadParts.isOptionalNumber(value)
            || value.getClass().isArray()
            || PayloadParts.isContainer(value)
            || PayloadParts.isObject(value.getClass()));
  }

  /**
   * Whether a field of a collection or map holds data beside the elements. If a superclass of the
   * JDK stores the elements, each field may; otherwise only one that the class exposes and that
   * cannot be the storage.
   */
  static boolean isBesideElements(Field field, Object value, Class<?> container) {
    if (!holdsData(field, value)
        || COLLECTION_LIBRARY.matcher(field.getDeclaringClass().getName()).lookingAt()) {
      return false;
    }
    Class<?> base = container;
    while (!PayloadFields.isLibraryClass(base)) {
      base = base.getSuperclass();
    }
    if (base != Object.class && !Modifier.isAbstract(base.getModifiers())) {
      return isVisible(field, container) || !isWorkingField(field);
    }
    return isVisible(field, container)
        && !PayloadParts.isContainer(value)
        && !value.getClass().isArray();
  }

  /** Whether a library writes the field unless it is configured otherwise. */
  static boolean isVisible(Field field, Class<?> owner) {
    String name = normalized(field.getName());
    return owner.isRecord()
        || Modifier.isPublic(field.getModifiers())
        || getters(owner)
            .anyMatch(it -> propertyOf(it).equals(name) || ("is" + propertyOf(it)).equals(name));
  }

  /** Whether a field, a getter or an annotation accounts for a member. */
  static boolean explains(Object owner, String member) {
    String name = normalized(member);
    return member.startsWith("@")
        || PayloadFields.of(owner).containsKey(name)
        || PayloadFields.of(owner).containsKey("is" + name)
        || DeclaredMembers.of(owner).accepts(member)
        || getters(owner.getClass()).anyMatch(it -> propertyOf(it).equals(name));
  }

  private static Stream<Method> getters(Class<?> owner) {
    return Arrays.stream(owner.getMethods())
        .filter(it -> it.getParameterCount() == 0 && !Modifier.isStatic(it.getModifiers()))
        .filter(it ->
            it.getName().startsWith("get")
                || (it.getName().startsWith("is")
                    && List.of(boolean.class, Boolean.class).contains(it.getReturnType())));
  }

  private static String propertyOf(Method getter) {
    return normalized(getter.getName().replaceFirst("get|is", ""));
  }

  /** Whether the field is mutable, and no method or parameter lets other classes read or set it. */
  static boolean isWorkingField(Field field) {
    Class<?> type = field.getDeclaringClass();
    return Modifier.isPrivate(field.getModifiers())
        && !Modifier.isFinal(field.getModifiers())
        && Stream.<Executable[]>of(type.getDeclaredMethods(), type.getDeclaredConstructors())
            .flatMap(Arrays::stream)
            .filter(it -> !it.isSynthetic())
            .noneMatch(it -> exposes(it, field));
  }

  private static boolean exposes(Executable method, Field field) {
    String name = normalized(field.getName());
    return normalized(method.getName()).matches("(get|set|is|with|add)?" + Pattern.quote(name))
        || Arrays.stream(method.getParameters()).anyMatch(it -> assigns(it, field));
  }

  private static boolean assigns(Parameter parameter, Field field) {
    String name = normalized(field.getName());
    if (parameter.getType().getSimpleName().endsWith("Builder")) {
      return PayloadFields.ofClass(parameter.getType()).containsKey(name);
    }
    return parameter.getType() == field.getType()
        && (!parameter.isNamePresent() || normalized(parameter.getName()).equals(name));
  }

  /** Returns the methods that would fill the field if it were a cache. */
  static List<Method> cachingMethods(Field field) {
    String name = normalized(field.getName());
    return Arrays.stream(field.getDeclaringClass().getDeclaredMethods())
        .filter(it -> it.getParameterCount() == 0 && it.getReturnType() != void.class)
        .filter(it ->
            List.of(name, "get" + name).contains(normalized(it.getName()))
                || (it.getName().matches("hashCode|toString")
                    && mayHold(field, it.getReturnType())))
        .filter(it -> !Modifier.isStatic(it.getModifiers()) && it.trySetAccessible())
        .toList();
  }

  private static boolean mayHold(Field field, Class<?> result) {
    return field.getType() == result || (field.getType() == Integer.class && result == int.class);
  }
}
