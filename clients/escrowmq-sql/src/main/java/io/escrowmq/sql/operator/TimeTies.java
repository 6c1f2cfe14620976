package io.escrowmq.sql.operator;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Describes the rows that have the same event time because a step emitted them at the end of their
 * window. The event time orders such rows only within groups that have one row for each window.
 *
 * @param uniqueKeys the keys that identify a row within its window, each as the {@linkplain
 *     RelationColumn#origin origins} of its columns
 * @param ofTotals whether the rows are results of aggregates, which have no finer time
 */
record TimeTies(List<List<String>> uniqueKeys, boolean ofTotals, Emission emission) {
  /** When rows are emitted, from the strongest order to the weakest. */
  enum Emission {
    AT_OWN_TIME,
    /**
     * One task closes all windows of a key. Even a window's only row ties with the rows of another
     * input.
     */
    WINDOWS_IN_ORDER,
    /** The window is part of the step's key, so different tasks close the windows of a group. */
    WINDOWS_IN_ANY_ORDER
  }

  /** Each row has its own event time. */
  static final TimeTies NONE = new TimeTies(List.of(List.of()), false, Emission.AT_OWN_TIME);

  /** No known key identifies a row. */
  static final TimeTies UNKEYED = new TimeTies(List.of(), false, Emission.WINDOWS_IN_ANY_ORDER);

  private static final int MAX_KEYS = 16;

  TimeTies {
    uniqueKeys = uniqueKeys.stream().distinct().limit(MAX_KEYS).toList();
  }

  boolean atWindowEnds() {
    return emission != Emission.AT_OWN_TIME;
  }

  /** Follows a step that changes the order of closed windows. */
  TimeTies emitted(Emission order) {
    return atWindowEnds() ? new TimeTies(uniqueKeys, ofTotals, order) : this;
  }

  /** Whether the event time orders the rows that agree in the given expressions. */
  boolean areOrderedWithin(Collection<String> origins) {
    return uniqueKeys.stream().anyMatch(origins::containsAll);
  }

  boolean exist() {
    return !areOrderedWithin(List.of());
  }

  TimeTies withKey(List<String> origins) {
    return new TimeTies(concat(uniqueKeys, List.of(origins)), ofTotals, emission);
  }

  /** Returns the ties of rows that need a key of each of two inputs. */
  TimeTies and(TimeTies other) {
    List<List<String>> keys = new ArrayList<>();
    uniqueKeys.forEach(own -> other.uniqueKeys.forEach(it -> keys.add(concat(own, it))));
    return new TimeTies(
        keys, ofTotals && other.ofTotals, Collections.max(List.of(emission, other.emission)));
  }

  /** Returns the ties among the rows that agree in the given expressions. */
  TimeTies within(Collection<String> origins) {
    return new TimeTies(
        uniqueKeys.stream()
            .map(key -> key.stream().filter(it -> !origins.contains(it)).toList())
            .toList(),
        ofTotals,
        emission);
  }

  /** Follows columns that a step has given other origins. */
  TimeTies renamed(List<RelationColumn> before, List<RelationColumn> after) {
    List<String> origins = RelationColumn.origins(before);
    return new TimeTies(
        uniqueKeys.stream()
            .filter(origins::containsAll)
            .map(key -> key.stream().map(it -> after.get(origins.indexOf(it)).origin()).toList())
            .toList(),
        ofTotals,
        emission);
  }

  private static <T> List<T> concat(List<T> first, List<T> second) {
    return Stream.concat(first.stream(), second.stream()).distinct().toList();
  }
}
