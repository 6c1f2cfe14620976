package io.escrowmq.light.internal.payload;

import io.escrowmq.light.internal.payload.FieldProbe.Verdict;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that the JSON of a payload has all its state and types. Each field is examined once, when
 * it first has a value; later payloads are only searched for new classes and fields. An instance
 * serves one library with one configuration, but does not refer to it, so that it can be kept in a
 * weak map. Thread-safe.
 */
public final class PayloadWriter {

  private static final String FIELD_REMEDY =
      "Add getters such as getCents(), annotate the fields with @JsonProperty, or use a record. Mark"
          + " a field that is not to be sent as transient or with @JsonIgnore";

  private static final String CONTAINER_REMEDY =
      "Send a record that holds the elements and these values. Mark a field that is not to be sent"
          + " as transient or with @JsonIgnore";

  private final Map<Class<?>, List<FieldState>> classes = new ConcurrentHashMap<>();
  private final TypeIds typeIds = new TypeIds();
  private final MapKeys mapKeys = new MapKeys();
  private final Subtypes subtypes = new Subtypes(typeIds);

  /** The knowledge about one field. Threads that race reach the same verdict. */
  private static final class FieldState {
    final Field field;
    final Class<?> declared;

    /** Whether the field arrives as it is while it has no content. */
    final boolean visible;

    final boolean customized;

    volatile @Nullable Verdict verdict;

    /** The value for which the verdict is RESTORED. It may be a default that others replace. */
    volatile @Nullable Object restored;

    FieldState(Field field, Class<?> owner) {
      this.field = field;
      this.customized = WriteDeclaration.of(field, owner).customized();
      this.visible =
          FieldRoles.isVisible(field, owner) && !WriteDeclaration.of(field, owner).excluded();
      this.declared =
          WriteDeclaration.of(field, owner).typed()
              ? Object.class
              : Subtypes.elementClass(field.getGenericType());
    }

    /** Whether an empty container in this field, which is never judged, is written as usual. */
    boolean isPlain() {
      return verdict == null ? visible && !customized : verdict == Verdict.WRITTEN;
    }

    Verdict verdictFor(Object value, Supplier<FieldProbe> probe) {
      Verdict known = verdict;
      if (known != null
          && (known != Verdict.RESTORED || ObjectCopies.haveSameData(restored, value))) {
        return known;
      }
      Verdict found = probe.get().judge(field, value);
      if (found == Verdict.RESTORED) {
        // A field that is restored to several values is computed from the others.
        found = known == null ? found : Verdict.IGNORED;
        restored = value;
      }
      verdict = found;
      return found;
    }
  }

  /**
   * Checks a payload that the library has written without an error.
   *
   * @param declared the class as which the payload or its elements are read; {@code Object} if
   *     unknown
   * @throws IllegalArgumentException if a field or the class of a nested object is not written
   */
  public void check(Object payload, Class<?> declared, JsonLibrary library) {
    Search search = new Search(new JsonSamples(library));
    search.visit(payload, declared, 0);
    if (!search.problems.isEmpty()) {
      throw new IllegalArgumentException(search.problems.values().iterator().next());
    }
  }

  /**
   * Returns the payload's JSON with the type ids of its elements and type arguments; empty if the
   * library's own JSON lacks none.
   */
  public Optional<String> withTypeIds(Object payload, Supplier<String> json, JsonLibrary library) {
    JsonSamples samples = new JsonSamples(library);
    return typeIds.areMissing(payload, samples)
        ? Optional.of(typeIds.complete(payload, json.get(), samples))
        : Optional.empty();
  }

  private static List<FieldState> statesOf(Class<?> type) {
    return PayloadFields.ofClass(type).values().stream()
        .map(field -> new FieldState(field, type))
        .toList();
  }

  /** One pass over the objects of a payload. */
  private final class Search {
    private final JsonSamples samples;
    private final Map<Class<?>, String> problems = new LinkedHashMap<>();
    private final Set<Object> visited = Collections.newSetFromMap(new IdentityHashMap<>(4));

    Search(JsonSamples samples) {
      this.samples = samples;
    }

    void visit(@Nullable Object value, Class<?> declared, int depth) {
      if (value == null || depth > PayloadParts.MAX_DEPTH) {
        return;
      }
      if (value instanceof Map<?, ?> map) {
        map.keySet().forEach(this::visitKey);
      }
      if (PayloadParts.isContainer(value)) {
        visitContainerFields(value);
        var elements = PayloadParts.elements(value);
        Class<?> common = declared == Object.class ? Subtypes.sealedSupertype(elements) : declared;
        elements.forEach(element -> visit(element, common, depth + 1));
      } else if (PayloadParts.isObject(value.getClass())) {
        subtypes
            .lossOf(value, declared, samples)
            .ifPresent(problem -> problems.putIfAbsent(declared, problem));
        if (visited.add(value)) {
          visitFields(value, depth);
        }
      }
    }

    private void visitKey(@Nullable Object key) {
      if (key != null) {
        mapKeys.lossOf(key, samples).ifPresent(it -> problems.putIfAbsent(key.getClass(), it));
      }
    }

    private void visitContainerFields(Object container) {
      Class<?> type = container.getClass();
      if (PayloadFields.ofClass(type).isEmpty()) {
        return;
      }
      List<String> lost = new ArrayList<>(0);
      for (FieldState state : classes.computeIfAbsent(type, PayloadWriter::statesOf)) {
        Object value = state.verdict == Verdict.IGNORED ? null : content(state.field, container);
        if (value != null
            && !visited.contains(value)
            && state.verdictFor(value, () -> new FieldProbe(container, samples)) == Verdict.LOST) {
          lost.add(state.field.getName());
        }
      }
      if (!lost.isEmpty()) {
        problems.putIfAbsent(
            type,
            "The JSON library writes only the elements of a %s, so its fields %s do not arrive. %s"
                .formatted(type.getName(), lost, CONTAINER_REMEDY));
      }
    }

    private void visitFields(Object owner, int depth) {
      List<String> lost = new ArrayList<>(0);
      boolean written = false;
      for (FieldState state : classes.computeIfAbsent(owner.getClass(), PayloadWriter::statesOf)) {
        Object value = state.verdict == Verdict.IGNORED ? null : content(state.field, owner);
        if (value == null) {
          written |= state.visible && state.verdict != Verdict.IGNORED;
          visitEmpty(state, owner, depth);
        } else {
          Verdict verdict = state.verdictFor(value, () -> new FieldProbe(owner, samples));
          written |= verdict == Verdict.WRITTEN || verdict == Verdict.CONVERTED;
          if (verdict == Verdict.WRITTEN) {
            visit(value, state.declared, depth + 1);
          } else if (verdict == Verdict.LOST && !visited.contains(value)) {
            // A reference to an object that is written, such as an entity's parent, is no loss.
            lost.add(state.field.getName());
          }
        }
      }
      if (!lost.isEmpty()) {
        report(owner.getClass(), lost, written);
      }
    }

    /** A collection without elements may still have fields. */
    private void visitEmpty(FieldState state, Object owner, int depth) {
      if (state.isPlain()) {
        visit(PayloadFields.read(state.field, owner), state.declared, depth + 1);
      }
    }

    private void report(Class<?> type, List<String> lost, boolean othersWritten) {
      if (!othersWritten) {
        throw new IllegalArgumentException(
            "A %s would arrive empty, because the JSON library writes none of its fields %s. %s"
                .formatted(type.getName(), lost, FIELD_REMEDY));
      }
      problems.computeIfAbsent(
          type,
          it ->
              "The JSON library does not write the fields %s of %s, so their values do not arrive. %s"
                  .formatted(lost, type.getName(), FIELD_REMEDY));
    }
  }

  /** Returns the value of a field; null if it is an empty container or an absent number. */
  private static @Nullable Object content(Field field, Object owner) {
    Object value = PayloadFields.read(field, owner);
    return value == null || PayloadParts.isEmpty(value) ? null : value;
  }
}
