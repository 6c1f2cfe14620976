package io.escrowmq.streams.internal;

import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Detects input topics that do not exist, which would otherwise look like topics without events.
 */
public final class MissingTopicDetector {

  private final Set<String> unseen;
  private final Set<String> reported = new HashSet<>();
  private final Predicate<String> exists;

  /** Creates a detector for the given topics. Not thread-safe. */
  public MissingTopicDetector(Collection<String> topics, Predicate<String> exists) {
    this.unseen = new LinkedHashSet<>(topics);
    this.exists = exists;
  }

  /**
   * Returns the topics that do not exist and that no earlier call has returned. A topic that has
   * been found once is not checked again. May block.
   */
  public List<String> findNewlyMissing() {
    unseen.removeIf(exists);
    return unseen.stream().filter(reported::add).toList();
  }
}
