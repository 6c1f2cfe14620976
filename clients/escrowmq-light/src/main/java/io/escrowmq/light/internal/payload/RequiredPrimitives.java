package io.escrowmq.light.internal.payload;

import io.escrowmq.light.internal.JsonElement;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Finds the primitive fields for which a payload has no member. Jackson can require the parameters
 * of a constructor, but not the properties of a bean. The names of the members come from the JSON
 * that the library writes for the value, and otherwise from the fields.
 */
public final class RequiredPrimitives {

  /** The value of a primitive that nothing has assigned. */
  private static final Pattern ZERO = Pattern.compile("false|0(\\.0+)?|\\x00");

  private static final int MAX_REPORTED = 10;

  private static final String REMEDY =
      "Accept a former name with @JsonAlias, give an optional member a type that can be null, or mark a computed field with @JsonIgnore";

  /** The text with which the member of each primitive field begins, such as {@code "cents":}. */
  private static final ClassValue<Optional<List<String>>> PRIMITIVE_MEMBERS =
      new ClassValue<>() {
        @Override
        protected Optional<List<String>> computeValue(Class<?> type) {
          return primitiveMembersOf(type);
        }
      };

  private final List<String> missing = new ArrayList<>();

  private RequiredPrimitives() {}

  /**
   * Describes the missing members, if any.
   *
   * @param received the JSON that was read
   * @param value the result of reading
   * @param rewritten the JSON that the library writes for the value; null if it cannot
   * @throws IllegalArgumentException if a text is not standard JSON
   */
  public static Optional<String> missing(
      String received, @Nullable Object value, @Nullable String rewritten) {
    return absent(received, value, rewritten)
        .map(names ->
            "the primitive members %s are required, but absent. %s".formatted(names, REMEDY));
  }

  private static Optional<List<String>> absent(
      String received, @Nullable Object value, @Nullable String rewritten) {
    if (value != null && received.equals(rewritten) && isFlatAndComplete(received, value)) {
      return Optional.empty();
    }
    RequiredPrimitives search = new RequiredPrimitives();
    search.visit("", received.strip(), value, rewritten == null ? "" : rewritten);
    return search.missing.isEmpty()
        ? Optional.empty()
        : Optional.of(search.missing.stream().distinct().limit(MAX_REPORTED).toList());
  }

  /**
   * Whether the library's own JSON of a value has no nested object, and names every primitive
   * field. Most payloads pass this test, which needs no parser. False proves nothing.
   */
  private static boolean isFlatAndComplete(String json, Object value) {
    if (json.lastIndexOf('{') != 0 || value instanceof Optional) {
      return false;
    }
    List<String> members = PRIMITIVE_MEMBERS.get(value.getClass()).orElse(null);
    if (members == null) {
      return false;
    }
    for (String member : members) {
      int at = json.indexOf(member);
      if (at < 0 || json.charAt(at - 1) == '\\') {
        return false;
      }
    }
    return true;
  }

  /** Returns empty if an annotation gives the name of a primitive field to another field. */
  private static Optional<List<String>> primitiveMembersOf(Class<?> type) {
    List<String> members = new ArrayList<>();
    for (Map.Entry<String, Field> field : PayloadFields.ofClass(type).entrySet()) {
      String name = field.getValue().getName();
      if (field.getValue().getType().isPrimitive()) {
        if (!DeclaredMembers.ofClass(type).fieldOf(name).equals(field.getKey())) {
          return Optional.empty();
        }
        members.add('"' + name + "\":");
      }
    }
    return Optional.of(List.copyOf(members));
  }

  /** Visits a JSON value, whose Java value is null if no field has the member's name. */
  private void visit(String prefix, String sent, @Nullable Object value, String written) {
    if (value instanceof Optional<?> optional) {
      visit(prefix, sent, optional.orElse(null), written);
    } else if (sent.startsWith("[")) {
      visitItems(
          prefix,
          items(sent),
          value instanceof Object[] array ? Arrays.asList(array) : value,
          items(written));
    } else if (value instanceof Map<?, ?> map) {
      Map<String, Object> values = new HashMap<>();
      map.forEach((key, entry) -> values.put(String.valueOf(key), entry));
      Map<String, String> entries = members(written);
      members(sent)
          .forEach((key, json) ->
              visit(prefix + key + ".", json, values.get(key), entries.getOrDefault(key, "")));
    } else if (sent.startsWith("{")) {
      Map<String, String> members = members(sent);
      visitObject(
          prefix,
          members,
          value == null ? new Object() : value,
          sent.equals(written) ? members : members(written));
    }
  }

  private void visitItems(
      String prefix, List<String> sent, @Nullable Object value, List<String> written) {
    List<?> values = value instanceof Collection<?> all ? new ArrayList<>(all) : List.of();
    Map<Map.Entry<String, String>, List<Integer>> positions = new HashMap<>();
    if (!(value instanceof List && values.size() == sent.size())) {
      for (int i = 0; i < written.size(); i++) {
        for (Map.Entry<String, String> member : members(written.get(i)).entrySet()) {
          positions.computeIfAbsent(member, it -> new ArrayList<>()).add(i);
        }
      }
    }
    for (int i = 0; i < sent.size(); i++) {
      // An item that may have changed its position is recognized by its rarest member.
      int position =
          members(sent.get(i)).entrySet().stream()
              .filter(positions::containsKey)
              .map(positions::get)
              .min(Comparator.comparingInt(List::size))
              .map(it -> it.get(0))
              .orElse(i);
      visit(
          prefix,
          sent.get(i),
          position < values.size() ? values.get(position) : null,
          position < written.size() ? written.get(position) : "");
    }
  }

  private void visitObject(
      String prefix, Map<String, String> sent, Object owner, Map<String, String> written) {
    if (isWrapper(sent, owner, written)) {
      sent.forEach(
          (name, json) -> visit(prefix + name + ".", json, owner, written.getOrDefault(name, "")));
      return;
    }
    DeclaredMembers declared = DeclaredMembers.of(owner);
    Map<String, Field> unmatched = new LinkedHashMap<>(PayloadFields.of(owner));
    // The values of members that the library knows, but whose fields have unrelated names.
    List<String> withoutField = new ArrayList<>();
    sent.forEach((name, json) -> {
      String key = keyOf(name, owner);
      Field field = unmatched.get(key);
      boolean known = written.containsKey(name) || declared.fields().containsKey(name);
      if (field != null && (known || mayHold(field, owner, json))) {
        unmatched.remove(key);
        if (!FieldDeclaration.of(field, owner).converted()) {
          visit(
              prefix + name + ".",
              json,
              PayloadFields.read(field, owner),
              written.getOrDefault(name, ""));
        }
      } else if (field == null && (known || declared.accepts(name))) {
        withoutField.add(json);
        visit(prefix + name + ".", json, null, written.getOrDefault(name, ""));
      }
    });
    addUnsent(prefix, sent, owner, written, unmatched);
    addUnassigned(prefix, owner, unmatched.values(), withoutField);
  }

  /** Whether the only member is a type's name or a root name, whose value is the owner itself. */
  private static boolean isWrapper(
      Map<String, String> sent, Object owner, Map<String, String> written) {
    String name = sent.size() == 1 ? sent.keySet().iterator().next() : "";
    return written.size() == 1
        && written.getOrDefault(name, "").startsWith("{")
        && !PayloadFields.of(owner).containsKey(keyOf(name, owner))
        && !DeclaredMembers.of(owner).accepts(name);
  }

  /** Adds the primitives that the library writes but has not read, and removes their fields. */
  private void addUnsent(
      String prefix,
      Map<String, String> sent,
      Object owner,
      Map<String, String> written,
      Map<String, Field> unmatched) {
    if (sent.keySet().containsAll(written.keySet())) {
      return;
    }
    Map<String, String> unsent = new LinkedHashMap<>(written);
    unsent.keySet().removeAll(sent.keySet());
    boolean converts = sent.keySet().stream().anyMatch(name -> isInputOnly(name, owner, written));
    unsent.forEach((name, json) -> {
      Field field = unmatched.get(keyOf(name, owner));
      if (field == null
          ? isHiddenPrimitive(owner, name, json)
          : !converts && isRequired(field, owner)) {
        unmatched.remove(keyOf(name, owner));
        missing.add(prefix + name);
      }
    });
  }

  /** Adds the fields that are 0 or false, although no member of another name has that value. */
  private void addUnassigned(
      String prefix, Object owner, Collection<Field> fields, List<String> otherValues) {
    otherValues.replaceAll(
        json -> JsonValues.number(json).filter(it -> it.signum() == 0).isPresent() ? "0" : json);
    for (Field field : fields) {
      if (isRequired(field, owner)
          && !FieldDeclaration.of(field, owner).internal()
          && isZero(PayloadFields.read(field, owner))
          && !otherValues.remove(field.getType() == boolean.class ? "false" : "0")) {
        missing.add(prefix + field.getName());
      }
    }
  }

  /** Whether a setter or constructor takes the member, and may assign it to any field. */
  private static boolean isInputOnly(String name, Object owner, Map<String, String> written) {
    return !written.containsKey(name)
        && DeclaredMembers.of(owner).accepts(name)
        && !PayloadFields.of(owner).containsKey(keyOf(name, owner));
  }

  /** Returns the key of a member's field. The field of "active" may be named {@code isActive}. */
  private static String keyOf(String member, Object owner) {
    String key = DeclaredMembers.of(owner).fieldOf(member);
    return PayloadFields.of(owner).containsKey(key) ? key : "is" + key;
  }

  /** False if the field shows that the library has skipped a member with a similar name. */
  private static boolean mayHold(Field field, Object owner, String json) {
    return !isZero(PayloadFields.read(field, owner)) || isZero(json.replace("\"", ""));
  }

  /** Whether a written member without a field of the owner stands for an unassigned primitive. */
  private static boolean isHiddenPrimitive(Object owner, String member, String json) {
    return isZero(json)
        && !PayloadFields.of(owner).containsKey(keyOf(member, owner))
        && !isComputed(owner, member);
  }

  /** Whether a getter without a field writes the member, perhaps in an unwrapped object. */
  private static boolean isComputed(Object owner, String member) {
    for (Field field : PayloadFields.of(owner).values()) {
      Object part = PayloadFields.read(field, owner);
      if (part != null
          && FieldDeclaration.of(field, owner).unwrapped()
          && isComputed(part, member)) {
        return true;
      }
    }
    Pattern getter = Pattern.compile("(get|is)?" + Pattern.quote(PayloadFields.normalized(member)));
    return !PayloadFields.of(owner).containsKey(keyOf(member, owner))
        && (DeclaredMembers.of(owner).accepts(member)
            || Arrays.stream(owner.getClass().getMethods())
                .anyMatch(it -> getter.matcher(PayloadFields.normalized(it.getName())).matches()));
  }

  private static boolean isRequired(Field field, Object owner) {
    FieldDeclaration declared = FieldDeclaration.of(field, owner);
    return field.getType().isPrimitive() && !declared.ignored() && !declared.acceptsNull();
  }

  private static boolean isZero(@Nullable Object value) {
    return (value instanceof String
            || value instanceof Number
            || value instanceof Boolean
            || value instanceof Character)
        && ZERO.matcher(value.toString()).matches();
  }

  private static Map<String, String> members(String json) {
    return json.startsWith("{") ? JsonElement.rawMembers(json) : Map.of();
  }

  private static List<String> items(String json) {
    return json.startsWith("[") ? JsonElement.rawItems(json) : List.of();
  }
}
