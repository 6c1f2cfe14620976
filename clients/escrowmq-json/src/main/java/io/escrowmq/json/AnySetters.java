package io.escrowmq.json;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The classes that a mapper reads with a {@code JsonAnySetter}. The names of their undeclared
 * members are values, like the keys of a map. Thread-safe.
 */
final class AnySetters {
  private final Map<Class<?>, Set<String>> declared = new ConcurrentHashMap<>();

  void add(Class<?> type, Set<String> members) {
    declared.put(type, members);
  }

  boolean contains(Class<?> type) {
    return declared.containsKey(type);
  }

  /** Whether a name is a key. The owner may be the subclass that a creator has returned. */
  boolean isKey(Class<?> owner, String name) {
    List<Set<String>> members =
        declared.entrySet().stream()
            .filter(it -> it.getKey().isAssignableFrom(owner))
            .map(Map.Entry::getValue)
            .toList();
    return !members.isEmpty() && members.stream().noneMatch(it -> it.contains(name));
  }
}
