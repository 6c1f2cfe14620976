package io.escrowmq.streams;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/** Finds inputs whose topics do not exist: they look like an application without events. */
final class MissingInputs {

  private final Set<String> unseen;
  private final Set<String> told = new HashSet<>();
  private final Predicate<String> exists;

  /** For one thread. */
  MissingInputs(Collection<String> topics, Predicate<String> exists) {
    this.unseen = new LinkedHashSet<>(topics);
    this.exists = exists;
  }

  /** Asks for those that were never there, and tells each missing one once. May block. */
  List<String> look() {
    unseen.removeIf(exists);
    return unseen.stream().filter(told::add).toList();
  }
}
