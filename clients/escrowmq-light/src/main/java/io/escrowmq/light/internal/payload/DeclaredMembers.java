package io.escrowmq.light.internal.payload;

import java.lang.annotation.Annotation;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Executable;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The JSON members that the annotations of a payload's class name.
 *
 * @param fields the normalized name of the field that receives each member, where that is known
 * @param names the normalized names of all these members, and of those that setters accept
 */
record DeclaredMembers(Map<String, String> fields, Set<String> names) {

  static final DeclaredMembers NONE = new DeclaredMembers(Map.of(), Set.of());

  private static final ClassValue<DeclaredMembers> BY_CLASS =
      new ClassValue<>() {
        @Override
        protected DeclaredMembers computeValue(Class<?> type) {
          return read(type);
        }
      };

  static DeclaredMembers of(Object value) {
    return BY_CLASS.get(value.getClass());
  }

  static DeclaredMembers ofClass(Class<?> type) {
    return BY_CLASS.get(type);
  }

  /** Returns the normalized name of the field that would receive a member. */
  String fieldOf(String member) {
    return fields.getOrDefault(member, PayloadFields.normalized(member));
  }

  /** Returns the member that has the name of a field. The field {@code isActive} has "active". */
  Optional<String> memberOf(Field field, Set<String> members) {
    String key = PayloadFields.normalized(field.getName());
    return members.stream()
        .filter(it -> key.equals(fieldOf(it)) || key.equals("is" + fieldOf(it)))
        .findFirst();
  }

  /** Whether an annotation or a setter accepts the member. */
  boolean accepts(String member) {
    return names.contains(PayloadFields.normalized(member));
  }

  private static DeclaredMembers read(Class<?> type) {
    Map<String, String> fields = new HashMap<>();
    PayloadFields.ofClass(type)
        .forEach((key, field) ->
            namesIn(FieldDeclaration.annotations(field, type))
                .forEach(name -> fields.put(name, key)));
    Set<String> names = new HashSet<>();
    for (AnnotatedElement place : places(type)) {
      namesIn(List.of(place.getAnnotations())).map(PayloadFields::normalized).forEach(names::add);
      if (place instanceof Method setter && setter.getName().startsWith("set")) {
        names.add(PayloadFields.normalized(setter.getName().substring("set".length())));
      }
    }
    return new DeclaredMembers(fields, names);
  }

  private static Stream<String> namesIn(List<Annotation> all) {
    return FieldDeclaration.values(all, "JsonProperty|JsonAlias|JsonSetter", "value")
        .filter(name -> !name.isEmpty());
  }

  private static List<AnnotatedElement> places(Class<?> type) {
    List<AnnotatedElement> places = new ArrayList<>();
    for (Class<?> level = type; level != null; level = level.getSuperclass()) {
      places.addAll(List.of(level.getDeclaredFields()));
      Stream.<Executable[]>of(level.getDeclaredMethods(), level.getDeclaredConstructors())
          .flatMap(Arrays::stream)
          .forEach(executable -> {
            places.add(executable);
            places.addAll(List.of(executable.getParameters()));
          });
    }
    return places;
  }
}
