package io.escrowmq.json;

import com.fasterxml.jackson.annotation.JacksonInject;
import com.fasterxml.jackson.annotation.JsonBackReference;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSetter;
import com.fasterxml.jackson.annotation.JsonView;
import com.fasterxml.jackson.annotation.Nulls;
import io.escrowmq.json.JsonLibrary.Getter;
import io.escrowmq.json.JsonLibrary.Input;
import io.escrowmq.json.JsonLibrary.Output;
import java.lang.annotation.Annotation;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Checks that a JSON object fits its class. A primitive must be present. Any other member counts as
 * renamed if the writer's class lacks it, and the object has a value that nothing reads.
 * Thread-safe.
 */
final class MemberCheck {
  private static final int MAX_REPORTED = 10;

  /**
   * A member that the class does not declare as optional.
   *
   * @param omitted whether the class itself may omit the member
   */
  record Expected(Input input, String fieldName, boolean primitive, boolean omitted) {
    String name() {
      return input.names().getFirst();
    }
  }

  private final PayloadClass type;
  private final Comparator<String> order;
  private final Set<String> read;
  private final List<Expected> expected = new ArrayList<>();

  /** The fields that the mapper reads no member into, by their plain names. */
  private final Map<String, Field> unfilled = new HashMap<>();

  /** The members that are written from a getter without a field, and are never read. */
  private final Map<String, @Nullable Getter> computed = new HashMap<>();

  /** The names of the latest complete object. Most objects of a class have the same. */
  private volatile @Nullable List<String> complete;

  /** Creates the check. The inputs are null if the application's own code reads the object. */
  MemberCheck(PayloadClass type, @Nullable List<Input> inputs) {
    List<Input> all = inputs == null ? List.of() : inputs;
    this.type = type;
    this.order =
        all.stream().anyMatch(Input::anyCase) ? String.CASE_INSENSITIVE_ORDER : String::compareTo;
    this.read = new TreeSet<>(order);
    List<Field> others = new ArrayList<>(inputs == null ? List.of() : type.state);
    for (Input input : all) {
      read.addAll(input.names());
      Field field = type.fieldOf(input.names().getFirst()).orElse(null);
      others.remove(field);
      if (!isOptional(input, field) && (field == null || !type.isExcluded(field))) {
        expected.add(expect(input, field, all));
      }
    }
    read.addAll(type.description.excluded());
    type.description.outputs().forEach(this::addOutput);
    // Any other field that is written may be derived from the members that are read.
    others.stream()
        .filter(it -> !type.isWritten(it) || PayloadClass.isContainer(it.getType()))
        .forEach(it -> unfilled.put(PayloadClass.plain(it.getName()), it));
  }

  private void addOutput(Output output) {
    if (read.add(output.name()) && type.fieldOf(output.name()).isEmpty()) {
      computed.put(output.name(), output.getter());
    }
  }

  private Expected expect(Input input, @Nullable Field field, List<Input> all) {
    Optional<Output> output = type.output(input.names().getFirst());
    // A setter without a field or a getter may only accept a former name.
    boolean primitive =
        field == null
            ? input.type().isPrimitive() && (input.inCreator() || output.isPresent())
            : field.getType().isPrimitive() && (input.inCreator() || !isCreated(field, all));
    return new Expected(
        input,
        field == null ? input.names().getFirst() : field.getName(),
        primitive,
        output.filter(it -> primitive ? it.omitsZero() : it.omitsNull()).isPresent());
  }

  /** Jackson 2 also assigns a final field that a creator takes under another name. */
  private boolean isCreated(Field field, List<Input> all) {
    return Modifier.isFinal(field.getModifiers())
        && all.stream()
            .anyMatch(it -> it.inCreator() && type.fieldOf(it.names().getFirst()).isEmpty());
  }

  private static boolean isOptional(Input input, @Nullable Field field) {
    return input.type().getName().startsWith(Optional.class.getName())
        || (field != null && PayloadClass.hasAnnotation(field, "Nullable"))
        || find(input, field, JsonSetter.class)
            .anyMatch(it -> it.nulls() == Nulls.SKIP || it.nulls() == Nulls.AS_EMPTY)
        || find(input, field, JsonProperty.class)
            .anyMatch(it -> it.access() == JsonProperty.Access.WRITE_ONLY)
        || Stream.of(JsonView.class, JacksonInject.class, JsonBackReference.class)
            .anyMatch(it -> find(input, field, it).findAny().isPresent());
  }

  private static <A extends Annotation> Stream<A> find(
      Input input, @Nullable Field field, Class<A> annotation) {
    return Stream.concat(
            Stream.ofNullable(input.annotations().apply(annotation)),
            Stream.ofNullable(field == null ? null : field.getAnnotation(annotation)))
        .map(annotation::cast);
  }

  /** Checks an object that the mapper has read to its end, and into this value. */
  void check(ReceivedObject object, @Nullable Object value) {
    if (object.absent.isEmpty() && object.names.equals(complete)) {
      return;
    }
    Set<String> present = distinctNames(object);
    List<String> ignored = object.names.stream().filter(this::missesField).toList();
    ignored.forEach(name -> checkIgnored(name, object, value));
    expected.stream()
        .filter(it -> Collections.disjoint(present, it.input().names()))
        .forEach(object.absent::add);
    if (object.unwrapped && object.parent != null) {
      object.parent.absent.addAll(object.absent);
      ReceivedObject whole = object.parent;
      read.stream().filter(it -> isRead(it, whole, value)).forEach(whole.settled::add);
      object.parent.settled.addAll(object.settled);
    } else if (object.absent.isEmpty()) {
      complete = ignored.isEmpty() ? object.names : null;
    } else {
      checkAbsent(object, value);
    }
  }

  private Set<String> distinctNames(ReceivedObject object) {
    Set<String> present = new TreeSet<>(order);
    for (String name : object.names) {
      // The mapper itself repeats the name of a type id that is also a field.
      if (!present.add(name) && read.contains(name) && !name.equals(type.description.typeId())) {
        throw new PayloadException("the member %s has several values. Send it once", name);
      }
    }
    return present;
  }

  /** Whether the class has a field for a member, but the mapper does not read the member. */
  private boolean missesField(String name) {
    Field field = unfilled.isEmpty() ? null : unfilled.get(PayloadClass.plain(name));
    return field != null && (type.isWritten(field) || !read.contains(name));
  }

  private void checkIgnored(String name, ReceivedObject object, @Nullable Object value) {
    Field field = Objects.requireNonNull(unfilled.get(PayloadClass.plain(name)));
    if (!object.settled.contains(name)
        && !object.empty.contains(name)
        && (!type.isWritten(field) || isEmptyContainer(field, value))) {
      throw new PayloadException(
          "the mapper does not read the member %s into the field of %s. Use a record, or annotate the field with @JsonProperty. Mark a field that is not to be read with @JsonIgnore",
          name, type.type.getName());
    }
  }

  private static boolean isEmptyContainer(Field field, @Nullable Object owner) {
    return owner != null && field.trySetAccessible() && isEmpty(PayloadParts.read(field, owner));
  }

  private static boolean isEmpty(@Nullable Object value) {
    return value != null
        && PayloadParts.isContainer(value)
        && PayloadParts.elements(value).isEmpty();
  }

  /** A getter that has no value for a received member may only keep the member's former name. */
  private boolean isRead(String name, ReceivedObject object, @Nullable Object owner) {
    Getter getter = computed.get(name);
    if (getter == null || owner == null) {
      return read.contains(name);
    }
    try {
      Object value = getter.get(owner);
      return value != null && (!isEmpty(value) || object.empty.contains(name));
    } catch (Exception noValue) { // such as the unboxing of the absent member, which is reported
      return false;
    }
  }

  private void checkAbsent(ReceivedObject object, @Nullable Object value) {
    PayloadOrigin origin = object.reading.origin;
    List<String> unread =
        object.names.stream()
            .filter(it -> !object.settled.contains(it) && !isRead(it, object, value))
            .limit(MAX_REPORTED)
            .toList();
    List<String> missing =
        object.absent.stream()
            .filter(it ->
                isRequired(it, origin)
                    || unread.stream().anyMatch(name -> isOtherSpelling(name, it))
                    || (!unread.isEmpty() && origin.lacks(it, object.names)))
            .map(Expected::name)
            .toList();
    if (!missing.isEmpty()) {
      throw new PayloadException(
          "the members %s are required by %s, but absent%s. Accept a former name with @JsonAlias, or declare an optional member as @Nullable and not as a primitive",
          missing,
          type.type.getName(),
          unread.isEmpty()
              ? ""
              : ", and nothing reads the members " + (object.hasKeys ? "[*]" : unread));
    }
  }

  /** Needs no knowledge of the writer. A leading underscore marks a member of its own. */
  private static boolean isOtherSpelling(String name, Expected member) {
    return !name.startsWith("_")
        && PayloadClass.plain(name).equals(PayloadClass.plain(member.fieldName()));
  }

  private static boolean isRequired(Expected member, PayloadOrigin origin) {
    return member.primitive()
        && !member.omitted()
        && (origin != PayloadOrigin.STORED_STATE || member.input().inCreator());
  }
}
