package io.escrowmq.light.internal.payload;

import static io.escrowmq.light.internal.payload.JsonValues.objectOf;

import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Adds the type ids that type erasure hides from a JSON library. Jackson writes the id of {@code
 * JsonTypeInfo} for a root value and for a field of a polymorphic type, but not for the elements of
 * a root collection or for the {@code T} of a generic root. Such values are written again as roots.
 * Thread-safe.
 */
final class TypeIds {
  private final Map<Class<?>, Boolean> hasId = new ConcurrentHashMap<>();

  /** Whether the library writes a type id for the value as a root. */
  boolean hasId(Object value, JsonSamples samples) {
    Boolean known = hasId.get(value.getClass());
    if (known == null) {
      known =
          !PayloadFields.isLibraryClass(value.getClass())
              && !samples
                  .write(value)
                  .map(TypeIds::shape)
                  .equals(samples.writeWithoutType(value).map(TypeIds::shape));
      hasId.put(value.getClass(), known);
    }
    return known;
  }

  private static List<Object> shape(String json) {
    return List.of(JsonSamples.members(json).keySet(), JsonSamples.items(json).size());
  }

  /** Whether the JSON of a root value lacks a type id. */
  boolean areMissing(Object root, JsonSamples samples) {
    return hasIdWithin(root, samples, 0, Collections.newSetFromMap(new IdentityHashMap<>(4)));
  }

  private boolean hasIdWithin(Object value, JsonSamples samples, int depth, Set<Object> visited) {
    Collection<? extends @Nullable Object> parts = erasedParts(value);
    if (depth < PayloadParts.MAX_DEPTH && !parts.isEmpty() && visited.add(value)) {
      for (Object part : parts) {
        if (part != null
            && (isTyped(part, samples) || hasIdWithin(part, samples, depth + 1, visited))) {
          return true;
        }
      }
    }
    return false;
  }

  private boolean isTyped(Object value, JsonSamples samples) {
    return !PayloadParts.isContainer(value) && hasId(value, samples);
  }

  private static Collection<? extends @Nullable Object> erasedParts(Object value) {
    if (PayloadParts.isContainer(value)) {
      return PayloadParts.elements(value);
    }
    List<@Nullable Object> parts = new ArrayList<>(0);
    PayloadParts.genericFields(value.getClass())
        .forEach(field -> parts.add(PayloadFields.read(field, value)));
    return parts;
  }

  /** Returns the JSON of a root value with all type ids. */
  String complete(Object root, String json, JsonSamples samples) {
    return new Rewrite(samples).within(root, json.strip());
  }

  /** Follows a value and its JSON. A part that a serializer has reshaped stays as it is. */
  private final class Rewrite {
    private final JsonSamples samples;

    Rewrite(JsonSamples samples) {
      this.samples = samples;
    }

    private String part(@Nullable Object value, String json) {
      if (value == null) {
        return json;
      }
      return within(value, isTyped(value, samples) ? samples.write(value).orElse(json) : json);
    }

    String within(Object value, String json) {
      if (!areMissing(value, samples)) {
        return json;
      }
      if (value instanceof Optional<?> optional) {
        return part(optional.orElse(null), json);
      }
      if (value instanceof Map<?, ?> map) {
        return entries(map, json);
      }
      return PayloadParts.isContainer(value) ? elements(value, json) : fields(value, json);
    }

    private String elements(Object container, String json) {
      List<String> items = new ArrayList<>(JsonSamples.items(json));
      List<@Nullable Object> values = new ArrayList<>(PayloadParts.elements(container));
      if (items.size() != values.size()) {
        return json;
      }
      for (int i = 0; i < items.size(); i++) {
        items.set(i, part(values.get(i), items.get(i)));
      }
      return "[" + String.join(",", items) + "]";
    }

    private String entries(Map<?, ?> map, String json) {
      Map<String, String> members = new LinkedHashMap<>(JsonSamples.members(json));
      map.forEach((key, value) ->
          members.computeIfPresent(nameOf(key), (name, member) -> part(value, member)));
      return members.isEmpty() ? json : objectOf(members);
    }

    private String nameOf(@Nullable Object key) {
      return key instanceof String name
          ? name
          : samples.write(Collections.singletonMap(key, "x")).stream()
              .flatMap(json -> JsonSamples.members(json).keySet().stream())
              .findFirst()
              .orElse(String.valueOf(key));
    }

    private String fields(Object owner, String json) {
      List<String> items = JsonSamples.items(json);
      if (items.size() == 2 && hasId(owner, samples)) { // the owner's id, and its content
        return "[" + items.get(0) + "," + fields(owner, items.get(1)) + "]";
      }
      Map<String, String> members = new LinkedHashMap<>(JsonSamples.members(json));
      boolean found = false;
      for (Field field : PayloadParts.genericFields(owner.getClass())) {
        found |= rewriteMember(field, owner, members);
      }
      if (!found && members.size() == 1 && hasId(owner, samples)) {
        members.replaceAll((id, content) -> fields(owner, content));
      }
      return members.isEmpty() ? json : objectOf(members);
    }

    /** Returns whether the field has a member, of its name or else with its content. */
    private boolean rewriteMember(Field field, Object owner, Map<String, String> members) {
      Object value = PayloadFields.read(field, owner);
      Optional<String> name =
          DeclaredMembers.of(owner)
              .memberOf(field, members.keySet())
              .or(() ->
                  Optional.ofNullable(value)
                      .flatMap(samples::writeWithoutType)
                      .flatMap(content ->
                          members.keySet().stream()
                              .filter(it -> content.equals(members.get(it)))
                              .findFirst()));
      WriteDeclaration declared = WriteDeclaration.of(field, owner.getClass());
      if (name.isPresent() && !declared.customized() && !declared.typed()) {
        members.computeIfPresent(name.get(), (it, member) -> part(value, member));
      }
      return name.isPresent();
    }
  }
}
