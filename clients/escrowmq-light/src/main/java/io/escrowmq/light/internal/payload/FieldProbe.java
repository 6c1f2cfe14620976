package io.escrowmq.light.internal.payload;

import java.lang.reflect.Array;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out by experiment whether the library writes the fields of one object, so that the result
 * holds for any library, module or naming strategy. Not thread-safe.
 */
final class FieldProbe {
  private static final Logger log = LoggerFactory.getLogger(FieldProbe.class);

  /** The treatment of a field. */
  enum Verdict {
    /** Written as the library writes its value elsewhere, so the value needs a check of its own. */
    WRITTEN,
    /** Written in a form that the application has chosen. */
    CONVERTED,
    /** Omitted on purpose, or no data. */
    IGNORED,
    /** Not written, but a reader's constructor arrives at the present value. */
    RESTORED,
    LOST
  }

  private final Object owner;
  private final JsonSamples samples;
  private final String json;
  private final Map<String, String> members;

  FieldProbe(Object owner, JsonSamples samples) {
    this.owner = owner;
    this.samples = samples;
    this.json = samples.writeWithoutType(owner).orElse("");
    this.members = JsonSamples.members(json);
  }

  Verdict judge(Field field, Object value) {
    WriteDeclaration declared = WriteDeclaration.of(field, owner.getClass());
    if (PayloadParts.isContainer(owner)) {
      return declared.excluded() ? Verdict.IGNORED : judgeInContainer(field, value);
    }
    if (!json.startsWith("{")) {
      return Verdict.CONVERTED;
    }
    Optional<String> member = DeclaredMembers.of(owner).memberOf(field, members.keySet());
    if (member.isPresent()) {
      return declared.excluded()
              || declared.customized()
              || isReshaped(value, member.get(), declared)
          ? Verdict.CONVERTED
          : Verdict.WRITTEN;
    }
    return declared.excluded() ? Verdict.IGNORED : judgeWithoutMember(field, value, declared);
  }

  /** Libraries write only the elements of a collection or map, whatever getters its class has. */
  private Verdict judgeInContainer(Field field, Object value) {
    if (!FieldRoles.isBesideElements(field, value, owner.getClass()) || !hasOnlyElements()) {
      return Verdict.IGNORED;
    }
    return isRestored(field, value) ? Verdict.RESTORED : Verdict.LOST;
  }

  /** Whether the container has the usual JSON, unlike one with a serializer of its own. */
  private boolean hasOnlyElements() {
    if (owner instanceof Map<?, ?> map) {
      String plain = samples.writeWithoutType(new LinkedHashMap<>(map)).orElse("");
      return json.startsWith("{")
          && JsonSamples.members(plain).keySet().containsAll(members.keySet());
    }
    return json.startsWith("[")
        && JsonSamples.items(json).size() <= PayloadParts.elements(owner).size();
  }

  /** Whether a getter or serializer writes something else for an object, such as its id. */
  private boolean isReshaped(Object value, String member, WriteDeclaration declared) {
    Object part =
        PayloadParts.isContainer(value) ? PayloadParts.elements(value).iterator().next() : value;
    if (part == null || !samples.writeWithoutType(part).orElse("").startsWith("{")) {
      return false;
    }
    String written = members.getOrDefault(member, "");
    return written.indexOf('{') < 0
        || (!declared.typed() && hasOtherMembers(part, firstPart(value, written)));
  }

  /** Returns the JSON of a container's first element, or of a value that is no container. */
  private static String firstPart(Object value, String written) {
    if (value instanceof Map<?, ?> map) {
      return JsonSamples.members(written)
          .getOrDefault(String.valueOf(map.keySet().iterator().next()), "");
    }
    return JsonSamples.items(written).stream().findFirst().orElse(written);
  }

  /** Whether the JSON has a member, other than an id, that the object does not have on its own. */
  private boolean hasOtherMembers(Object part, String written) {
    Map<String, String> own = JsonSamples.members(samples.write(part).orElse(""));
    return JsonSamples.members(written).keySet().stream()
        .anyMatch(name -> !name.startsWith("@") && !own.containsKey(name));
  }

  private Verdict judgeWithoutMember(Field field, Object value, WriteDeclaration declared) {
    if (!FieldRoles.holdsData(field, value)) {
      return Verdict.IGNORED;
    }
    if (FieldDeclaration.of(field, owner).unwrapped() || hasMemberWith(value)) {
      return declared.customized() ? Verdict.CONVERTED : Verdict.WRITTEN;
    }
    if (changesJson(field, value) || hasOwnSerializer()) {
      return Verdict.CONVERTED;
    }
    return judgeUnwritten(field, value);
  }

  /** Whether a getter of another name returns the object. */
  private boolean hasMemberWith(Object value) {
    Optional<String> content = samples.write(value).filter(it -> it.contains("{"));
    return members.entrySet().stream()
        .filter(it -> !PayloadFields.of(owner).containsKey(PayloadFields.normalized(it.getKey())))
        .anyMatch(it -> content.equals(Optional.of(it.getValue())));
  }

  private boolean hasOwnSerializer() {
    return PayloadFields.of(owner).values().stream()
            .noneMatch(field -> FieldDeclaration.of(field, owner).unwrapped())
        && !members.keySet().stream().allMatch(member -> FieldRoles.explains(owner, member));
  }

  private Verdict judgeUnwritten(Field field, Object value) {
    boolean hidden =
        FieldRoles.isVisible(field, owner.getClass())
            ? !members.isEmpty() || isBlank(value)
            : !members.isEmpty() && FieldRoles.isWorkingField(field);
    if (hidden || isCache(field)) {
      return Verdict.IGNORED;
    }
    return isRestored(field, value) ? Verdict.RESTORED : Verdict.LOST;
  }

  /** Whether a library can be told to omit the value as empty or as a default. */
  private static boolean isBlank(Object value) {
    if (value instanceof Number number) {
      return number.doubleValue() == 0;
    }
    return value.getClass().isArray()
        ? Array.getLength(value) == 0
        : List.of("", false, '\0').contains(value);
  }

  /** Whether the JSON depends on the field. A test such as {@code isValid} does not carry it. */
  private boolean changesJson(Field field, Object value) {
    Optional<String> same =
        ObjectCopies.with(owner, field, value).flatMap(samples::writeWithoutType);
    Optional<Object> other = ObjectCopies.with(owner, field, ObjectCopies.changed(value));
    if (same.isEmpty() || other.isEmpty()) {
      return !members.isEmpty();
    }
    Optional<Map<String, String>> changed =
        samples.writeWithoutType(other.get()).map(it -> content(it, value));
    Map<String, String> unchanged = content(same.get(), value);
    // If a getter fails without the value, any member that is no test may come from the field.
    return changed.map(it -> !it.equals(unchanged)).orElse(!unchanged.isEmpty());
  }

  private static Map<String, String> content(String json, Object value) {
    Map<String, String> content = new HashMap<>(JsonSamples.members(json));
    if (!(value instanceof Boolean)) {
      content.values().removeIf(it -> it.equals("true") || it.equals("false"));
    }
    return content;
  }

  /** Whether the object computes the field again after it was cleared. */
  private boolean isCache(Field field) {
    Object initial = initialValue(field);
    Optional<Object> cleared =
        Modifier.isFinal(field.getModifiers())
            ? Optional.empty()
            : ObjectCopies.with(owner, field, initial);
    cleared.ifPresent(copy -> fillCache(field, copy));
    return cleared.filter(it -> isFilled(PayloadFields.read(field, it), initial)).isPresent();
  }

  /** An accessor that only replaces null by an empty collection computes nothing. */
  private static boolean isFilled(@Nullable Object value, @Nullable Object initial) {
    return value != null && !value.equals(initial) && !PayloadParts.isEmpty(value);
  }

  private static void fillCache(Field field, Object copy) {
    for (Method method : FieldRoles.cachingMethods(field)) {
      try {
        method.invoke(copy);
      } catch (ReflectiveOperationException e) {
        log.debug("{} needs the field {}", method, field.getName(), e);
      }
    }
  }

  private static @Nullable Object initialValue(Field field) {
    return Array.get(Array.newInstance(field.getType(), 1), 0);
  }

  private boolean isRestored(Field field, Object value) {
    return samples
        .roundTrip(owner, owner.getClass())
        .map(copy -> PayloadFields.read(field, copy))
        .filter(read -> Objects.deepEquals(read, value) || haveEqualJson(read, value))
        .isPresent();
  }

  private boolean haveEqualJson(Object one, Object other) {
    // Jackson 2 cannot write an optional number without a module, so its JSON proves nothing.
    return one.getClass() == other.getClass()
        && !PayloadParts.isOptionalNumber(one)
        && samples.write(one).equals(samples.write(other))
        && (!PayloadParts.isObject(one.getClass()) || ObjectCopies.haveSameData(one, other));
  }
}
