package io.escrowmq.json;

import java.lang.reflect.Field;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.time.ZonedDateTime;
import java.time.temporal.TemporalAccessor;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** Compares the state of an object with that of the object which was read from its JSON. */
final class StateComparison {
  private static final List<Object> EMPTY =
      List.of(
          List.of(),
          Set.of(),
          Map.of(),
          Optional.empty(),
          OptionalInt.empty(),
          OptionalLong.empty());

  private final CheckedJson json;
  private final Set<Object> enclosing = Collections.newSetFromMap(new IdentityHashMap<>());

  StateComparison(CheckedJson json) {
    this.json = json;
  }

  boolean isRestored(Field field, Object sent, Object copy) {
    if (!field.getDeclaringClass().isInstance(copy) || !field.trySetAccessible()) {
      return sent.equals(copy);
    }
    Object value = PayloadParts.read(field, sent);
    return isSame(value, PayloadParts.read(field, copy))
        || (fillCaches(copy) && isSame(value, PayloadParts.read(field, copy)));
  }

  /** A cached hash code, text or property is restored when it is first used. */
  private boolean fillCaches(Object copy) {
    try {
      json.emit(copy, Object.class, _ -> {});
      int _ = copy.hashCode();
      String _ = copy.toString();
      return true;
    } catch (RuntimeException | StackOverflowError e) { // the copy lacks state, or has a cycle
      return false;
    }
  }

  private boolean isSame(@Nullable Object sent, @Nullable Object read) {
    if (sent == null || read == null) {
      return isEmpty(sent) && isEmpty(read);
    }
    if (!enclosing.add(sent)) {
      return true;
    }
    boolean same =
        PayloadParts.isContainer(sent)
            ? PayloadParts.isContainer(read) && haveSameElements(sent, read)
            : Objects.deepEquals(sent, read) || haveSameState(sent, read);
    enclosing.remove(sent);
    return same;
  }

  private static boolean isEmpty(@Nullable Object value) {
    return value == null || EMPTY.contains(value);
  }

  private boolean haveSameElements(Object sent, Object read) {
    List<?> left = new ArrayList<>(PayloadParts.elements(sent));
    List<?> right = new ArrayList<>(PayloadParts.elements(read));
    return left.size() == right.size()
        && switch (sent) {
          case Map<?, ?> map ->
              read instanceof Map<?, ?> other
                  && map.keySet().stream().allMatch(key -> isSame(map.get(key), other.get(key)));
          case Set<?> set ->
              set.equals(read)
                  || left.stream().allMatch(one -> right.stream().anyMatch(it -> isSame(one, it)));
          default ->
              IntStream.range(0, left.size()).allMatch(i -> isSame(left.get(i), right.get(i)));
        };
  }

  private boolean haveSameState(Object sent, Object read) {
    if (isUntypedForm(sent, read)) {
      return true;
    }
    List<Field> state = json.classOf(sent.getClass()).state;
    return switch (sent) {
      case Number _, CharSequence _ -> sent.toString().equals(read.toString());
      case OffsetDateTime _, ZonedDateTime _ -> // a mapper reads them in its own zone
          read instanceof TemporalAccessor time
              && Instant.from((TemporalAccessor) sent).equals(Instant.from(time));
      case AtomicReference<?> it ->
          read instanceof AtomicReference<?> other && isSame(it.get(), other.get());
      case Lock _, ReadWriteLock _ -> true;
      default ->
          sent.getClass() == read.getClass()
              && (sent.getClass() == Object.class || !PayloadParts.isOfJdk(sent.getClass()))
              && !(sent instanceof Enum)
              && state.stream().allMatch(field -> isRestored(field, sent, read));
    };
  }

  /** A place without a declared type, such as the map of a JsonAnySetter, gets the JDK's types. */
  private boolean isUntypedForm(Object sent, Object read) {
    return (read instanceof String || read instanceof Double || read instanceof Map)
        && read.equals(json.readBack(json.emit(sent, Object.class, _ -> {}), Object.class));
  }
}
