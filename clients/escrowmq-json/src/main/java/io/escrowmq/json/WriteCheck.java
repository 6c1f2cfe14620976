package io.escrowmq.json;

import java.lang.reflect.Field;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks the objects of one payload while the mapper writes them. State that the mapper does not
 * write and read by name must be restored when its object is read back.
 */
final class WriteCheck implements Consumer<Object> {
  /** The classes of the objects that are no containers, in the order of their first instances. */
  final List<PayloadClass> classes = new ArrayList<>();

  private final CheckedJson json;
  private final List<Object> written = new ArrayList<>();
  private @Nullable Set<Object> index;
  private int indexed;
  private final IdentityHashMap<Object, Set<Object>> parts = new IdentityHashMap<>(0);

  WriteCheck(CheckedJson json) {
    this.json = json;
  }

  @Override
  public void accept(@Nullable Object value) {
    if (value == null) {
      return;
    } else if (value instanceof Map<?, ?> map) {
      map.keySet().forEach(this::checkKey);
    }
    written.add(value);
    PayloadClass type = json.classOf(value.getClass());
    if (!type.isContainer && !classes.contains(type)) {
      classes.add(type);
    }
    if (!type.unmapped.isEmpty()
        && type.unmapped.stream().anyMatch(field -> isDoubtful(field, value))) {
      checkState(value, type);
    }
  }

  /** A reference to an enclosing object, such as an entity's parent, is no loss. */
  private boolean isDoubtful(Field field, Object owner) {
    index = index == null ? Collections.newSetFromMap(new IdentityHashMap<>()) : index;
    index.addAll(written.subList(indexed, written.size()));
    indexed = written.size();
    Object target = field.trySetAccessible() ? PayloadParts.read(field, owner) : null;
    return target == null
        || !index.contains(target)
        || !parts.computeIfAbsent(target, this::partsOf).contains(owner);
  }

  /** Returns a value with all the objects and containers that are written as parts of it. */
  private Set<Object> partsOf(Object value) {
    Set<Object> all = Collections.newSetFromMap(new IdentityHashMap<>());
    json.emit(value, Object.class, all::add);
    return all;
  }

  private void checkState(Object value, PayloadClass type) {
    List<Field> lost = type.unmapped.stream().filter(field -> isDoubtful(field, value)).toList();
    String unreadable = "";
    try {
      Object copy = copyOf(value);
      lost =
          lost.stream()
              .filter(it -> !new StateComparison(json).isRestored(it, value, copy))
              .toList();
    } catch (PayloadException e) {
      if (lost.stream().allMatch(type::isWritten)) {
        throw e;
      }
      lost = lost.stream().filter(it -> !type.isWritten(it)).toList();
      unreadable = ". Also, " + e.getMessage();
    }
    if (!lost.isEmpty()) {
      throw new PayloadException(
          lost.stream().allMatch(type::isWritten)
              ? "the mapper writes the fields %s of %s, but does not read them back. Use a record, add setters, or mark them with @JsonProperty(access = READ_ONLY)%s"
              : "the mapper does not write the fields %s of %s. Use a record, add getters, or annotate the fields with @JsonProperty. Mark a field that is not to be sent as transient or with @JsonIgnore%s",
          lost.stream().map(Field::getName).toList(),
          type.type.getName(),
          unreadable);
    }
  }

  /**
   * Reads the payload back, and checks that each of its classes returns. A class in a place without
   * a declared type, such as an element of a root list, is read on its own.
   *
   * @param root the result of reading the payload as its declared type, if it has one
   * @return whether the result holds for every payload with these classes
   */
  boolean checkClasses(@Nullable Object root) {
    Set<Class<?>> restored = new HashSet<>();
    Set<Class<?>> declared = new HashSet<>();
    if (root != null) {
      addClasses(root, restored);
      declared.addAll(restored);
    }
    for (Object value : written) {
      PayloadClass type = json.classOf(value.getClass());
      Class<?> named = PayloadParts.namedClass(type.type);
      if (type.description.standard() && !type.isContainer && !restored.contains(named)) {
        if (!declared.contains(named) && hasSupertypeIn(declared, named)) {
          throw lostClass(named);
        }
        addClasses(copyOf(value), restored);
        restored.add(named);
        // The other subclasses of a sealed type can only be read through that type.
        Stream.of(named.getInterfaces()).filter(Class::isSealed).forEach(declared::add);
      }
      declared.addAll(type.contents);
    }
    List<Class<?>> places = classes.stream().flatMap(it -> it.contents.stream()).toList();
    List<PayloadClass> ambiguous =
        classes.stream()
            .filter(it -> places.contains(it.type) && hasSupertypeIn(places, it.type))
            .toList();
    ambiguous.forEach(it -> checkInstances(it.type));
    return ambiguous.isEmpty();
  }

  /** Checks a class that returns in its own place, but may also stand in one of a supertype. */
  private void checkInstances(Class<?> type) {
    for (Object owner : written) {
      if (hasSupertypeIn(json.classOf(owner.getClass()).contents, type)
          && count(type, copyOf(owner)) < count(type, owner)) {
        throw lostClass(type);
      }
    }
  }

  private long count(Class<?> type, Object owner) {
    List<Object> visited = new ArrayList<>();
    json.emit(owner, Object.class, visited::add);
    return visited.stream().filter(type::isInstance).count();
  }

  private static PayloadException lostClass(Class<?> type) {
    return new PayloadException(
        "a %s would not arrive with its class. Annotate its supertype with @JsonTypeInfo",
        type.getName());
  }

  private void addClasses(Object copy, Set<Class<?>> restored) {
    try {
      json.emit(copy, Object.class, it -> restored.add(it == null ? Object.class : it.getClass()));
    } catch (PayloadException _) {
      // A getter needs a field that is excluded on purpose, so only the reading itself is proven.
      classes.forEach(it -> restored.add(it.type));
    }
  }

  private boolean hasSupertypeIn(Collection<Class<?>> declared, Class<?> type) {
    return declared.stream()
            .anyMatch(it -> it != type && it.isAssignableFrom(type) && !PayloadParts.isOfJdk(it))
        && !json.hasTypeId(type);
  }

  /** Reads an object back. Its type arguments are only a guess, and so the raw class may do too. */
  private Object copyOf(Object value) {
    byte[] body = json.emit(value, Object.class, _ -> {});
    Class<?> type = PayloadParts.namedClass(value.getClass());
    Class<?>[] arguments =
        Stream.of(type.getTypeParameters())
            .map(it -> PayloadParts.argumentOf(it, value))
            .toArray(Class<?>[]::new);
    Type guessed = arguments.length == 0 ? type : json.library.parameterize(type, arguments);
    try {
      return json.readBack(body, guessed);
    } catch (PayloadException _) {
      return json.readBack(body, type);
    }
  }

  /** No reader can restore a key from the {@code toString} that Java generates. */
  private void checkKey(@Nullable Object key) {
    if (key != null && !(key instanceof String) && !json.classOf(key.getClass()).isKey) {
      Class<?> type = key.getClass();
      String text = json.emitText(Map.of(key, "x"), Object.class, _ -> {});
      if (text.contains('"' + type.getName() + "@")
          || (type.isRecord() && text.contains('"' + type.getSimpleName() + "["))) {
        throw new PayloadException(
            "a %s has no text form as the key of a map. Give it a @JsonValue, or use a String",
            type.getName());
      }
      json.classOf(type).isKey = true;
    }
  }
}
