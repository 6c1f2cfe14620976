package io.escrowmq.json;

import static java.util.stream.Collectors.joining;

import io.escrowmq.json.JsonLibrary.Description;
import io.escrowmq.json.JsonLibrary.Input;
import io.escrowmq.json.JsonLibrary.Output;
import java.io.IOException;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The fields of one class, related to the members that the mapper writes and reads. */
final class PayloadClass {
  final Class<?> type;
  final Description description;
  final boolean isContainer;

  /** The fields that are not excluded on purpose. */
  final List<Field> state;

  /** The part of the state that the mapper does not both write and read by its name. */
  final List<Field> unmapped;

  /** The declared classes of the members that are written, or of their elements. */
  final List<Class<?>> contents;

  /** The entries of this class for {@link PayloadOrigin#HEADER}. */
  final String entries;

  /** Whether the mapper may omit a member. */
  final boolean omits;

  /** Whether the mapper writes the members of a part as those of this class. */
  final boolean unwraps;

  /** Whether an instance has been written as the key of a map. */
  volatile boolean isKey;

  private final List<Field> fields;
  private final Map<Field, Output> outputs = new HashMap<>();

  PayloadClass(Class<?> type, JsonLibrary library) {
    this.type = type;
    this.description = describe(type, library);
    this.fields = PayloadParts.fields(type);
    this.isContainer = description.outputs().isEmpty() && isContainer(type);
    for (Output output : description.outputs()) {
      field(output.javaName()).filter(this::isUnique).ifPresent(it -> outputs.put(it, output));
    }
    this.state = fields.stream().filter(it -> !isExcluded(it)).toList();
    this.unmapped = description.standard() ? findUnmapped(library) : List.of();
    this.contents = description.outputs().stream().<Class<?>>map(Output::content).toList();
    this.entries =
        description.outputs().stream()
            .map(it -> PayloadOrigin.entry(it.name(), it.omitsZero() || it.omitsNull()))
            .collect(joining());
    this.omits = description.outputs().stream().anyMatch(it -> it.omitsZero() || it.omitsNull());
    this.unwraps = description.outputs().stream().anyMatch(Output::unwrapped);
  }

  private static Description describe(Class<?> type, JsonLibrary library) {
    try {
      return library.describe(type);
    } catch (IOException | RuntimeException e) {
      // A receiver needs no serializer, and a sender gets this exception from the mapper itself.
      return new Description(false, null, List.of(), Set.of(), null);
    }
  }

  static boolean isContainer(Class<?> type) {
    return Iterable.class.isAssignableFrom(type) || Map.class.isAssignableFrom(type);
  }

  private List<Field> findUnmapped(JsonLibrary library) {
    if (isContainer) {
      return state.stream().filter(this::isBesideElements).toList();
    }
    List<Input> inputs;
    try {
      inputs = library.inputs(type);
    } catch (IOException | RuntimeException e) {
      inputs = null; // reading an instance back reports this exception
    }
    List<String> read =
        inputs == null ? null : inputs.stream().flatMap(it -> it.names().stream()).toList();
    return state.stream()
        .filter(field -> {
          Output output = outputs.get(field);
          return output == null
              || !(read == null || output.unwrapped() || read.contains(output.name()));
        })
        .toList();
  }

  /**
   * Whether a field of a container is more than the storage of its elements. Every field is, if a
   * class of the JDK stores them; otherwise only a public field or one with a getter.
   */
  private boolean isBesideElements(Field field) {
    Class<?> base = type;
    while (!PayloadParts.isOfJdk(base)) {
      base = base.getSuperclass();
    }
    boolean exposed =
        Modifier.isPublic(field.getModifiers())
            || Stream.of(type.getMethods())
                .filter(it -> it.getParameterCount() == 0 && it.getName().startsWith("get"))
                .filter(it -> !it.getName().equals("getSize")) // Kotlin's name of size()
                .anyMatch(it -> it.getName().equalsIgnoreCase("get" + field.getName()));
    return isContainer(field.getDeclaringClass())
        && field.trySetAccessible()
        && (exposed || (isContainer(base) && !Modifier.isAbstract(base.getModifiers())));
  }

  /** Returns the field of a property, as Java, Lombok and Kotlin's delegates name it. */
  private Optional<Field> field(String property) {
    return fields.stream()
        .filter(it -> it.getName().equals(property))
        .findFirst()
        .or(() ->
            fields.stream()
                .filter(it ->
                    it.getName().equalsIgnoreCase("is" + property)
                        || it.getName().equals(property + "$delegate"))
                .findFirst());
  }

  /** If a field hides one of a superclass, the name does not show which of them is written. */
  private boolean isUnique(Field field) {
    return fields.stream().filter(it -> it.getName().equals(field.getName())).count() == 1;
  }

  /** Returns the field behind a member of the JSON. */
  Optional<Field> fieldOf(String member) {
    return field(output(member).map(Output::javaName).orElse(member));
  }

  boolean isWritten(Field field) {
    return outputs.containsKey(field);
  }

  Optional<Output> output(String member) {
    return description.outputs().stream().filter(it -> it.name().equals(member)).findFirst();
  }

  boolean isExcluded(Field field) {
    Set<String> included = description.included();
    return description.excluded().stream().anyMatch(name -> isMarkedBy(field, name))
        || (included != null
            && !isWritten(field)
            && included.stream().noneMatch(name -> isMarkedBy(field, name)))
        // JPA keeps these fields for itself, or does not store them.
        || (!isWritten(field) && hasAnnotation(field, "Version|Transient"));
  }

  /** Whether a mark on a field, an accessor or a member refers to the field. */
  private boolean isMarkedBy(Field field, String name) {
    if (fields.stream().anyMatch(it -> it.getName().equals(name))) {
      return field.getName().equals(name);
    }
    String own = plain(field.getName().replace("$delegate", ""));
    String marked = plain(name);
    return Stream.of("", "get", "set", "is").anyMatch(prefix -> marked.equals(prefix + own))
        || own.equals("is" + marked);
  }

  static String plain(String name) {
    return name.replaceAll("[_-]", "").toLowerCase(Locale.ROOT);
  }

  /** Annotations are matched by their simple names, because several libraries define them. */
  static boolean hasAnnotation(Field field, String names) {
    return Stream.of(field.getAnnotations(), field.getAnnotatedType().getAnnotations())
        .flatMap(Stream::of)
        .map(Annotation::annotationType)
        .anyMatch(it -> it.getSimpleName().matches(names));
  }
}
