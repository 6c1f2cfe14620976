package io.escrowmq.light.internal.payload;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The annotations of a payload's field that affect its verification. Annotations are recognized by
 * their simple names, because this library depends on no JSON or nullness library.
 *
 * @param ignored whether the JSON library may leave the field unset although its member is present
 * @param converted whether the application's own deserializer computes the value
 * @param acceptsNull whether an annotation tells the library what to do with null
 * @param internal whether no accessor, annotation or constructor seems to expose the field
 * @param unwrapped whether the members of the field's value belong to the owner's JSON object
 */
record FieldDeclaration(
    boolean ignored, boolean converted, boolean acceptsNull, boolean internal, boolean unwrapped) {

  private static final ClassValue<Map<Field, FieldDeclaration>> BY_OWNER =
      new ClassValue<>() {
        @Override
        protected Map<Field, FieldDeclaration> computeValue(Class<?> type) {
          return new ConcurrentHashMap<>();
        }
      };

  static FieldDeclaration of(Field field, Object owner) {
    return BY_OWNER.get(owner.getClass()).computeIfAbsent(field, it -> read(it, owner.getClass()));
  }

  private static FieldDeclaration read(Field field, Class<?> owner) {
    List<Annotation> all = annotations(field, owner);
    boolean ignored =
        named(all, "JsonIgnore|JsonView").findAny().isPresent()
            || values(all, "JsonProperty", "access").anyMatch("READ_ONLY"::equals)
            || values(all, "JsonIgnoreProperties", "value").anyMatch(field.getName()::equals);
    boolean converted =
        Stream.of("using", "converter", "contentUsing", "contentConverter")
            .flatMap(attribute -> values(all, "JsonDeserialize", attribute))
            .anyMatch(type -> !type.endsWith("$None"));
    boolean acceptsNull =
        values(all, "JsonSetter", "nulls").anyMatch(it -> it.matches("SKIP|AS_EMPTY"));
    return new FieldDeclaration(
        ignored,
        converted,
        acceptsNull,
        isInternal(field, owner, all),
        named(all, "JsonUnwrapped").findAny().isPresent());
  }

  private static boolean isInternal(Field field, Class<?> owner, List<Annotation> all) {
    return (field.getModifiers() & (Modifier.PUBLIC | Modifier.FINAL)) == 0
        && accessors(field, owner).findAny().isEmpty()
        && named(all, "Json(Property|Alias|Setter|AutoDetect)").findAny().isEmpty()
        && Arrays.stream(owner.getDeclaredConstructors())
            .noneMatch(it -> List.of(it.getParameterTypes()).contains(field.getType()));
  }

  private static Stream<Method> accessors(Field field, Class<?> owner) {
    Pattern name = Pattern.compile("(?i)(get|set|is)?" + Pattern.quote(field.getName()));
    return Stream.of(owner.getMethods(), field.getDeclaringClass().getDeclaredMethods())
        .flatMap(Arrays::stream)
        .filter(it -> name.matcher(it.getName()).matches());
  }

  /**
   * Returns the annotations of the field, of its accessors and constructor parameters, and of the
   * owner's classes.
   */
  static List<Annotation> annotations(Field field, Class<?> owner) {
    List<AnnotatedElement> places = new ArrayList<>(List.of(field, field.getAnnotatedType()));
    accessors(field, owner).forEach(places::add);
    // Kotlin puts the annotations of a property on the parameter of the constructor.
    Arrays.stream(field.getDeclaringClass().getDeclaredConstructors())
        .flatMap(constructor -> Arrays.stream(constructor.getParameters()))
        .filter(parameter -> parameter.getName().equals(field.getName()))
        .forEach(places::add);
    return Stream.concat(
            places.stream().flatMap(it -> Arrays.stream(it.getAnnotations())),
            annotations(owner).stream())
        .toList();
  }

  /** Returns the annotations of a class, its superclasses and their interfaces. */
  static List<Annotation> annotations(Class<?> owner) {
    List<AnnotatedElement> places = new ArrayList<>();
    for (Class<?> level = owner; level != null; level = level.getSuperclass()) {
      places.add(level);
      places.addAll(List.of(level.getInterfaces()));
    }
    return places.stream().flatMap(it -> Arrays.stream(it.getAnnotations())).toList();
  }

  static Stream<Annotation> named(List<Annotation> all, String namePattern) {
    return all.stream().filter(it -> it.annotationType().getSimpleName().matches(namePattern));
  }

  static Stream<String> values(List<Annotation> all, String name, String attribute) {
    return named(all, name)
        .flatMap(annotation -> {
          try {
            Object value = annotation.annotationType().getMethod(attribute).invoke(annotation);
            return value instanceof String[] texts ? Arrays.stream(texts) : Stream.of("" + value);
          } catch (ReflectiveOperationException e) {
            return Stream.empty(); // another library's annotation with the same name
          }
        });
  }
}
