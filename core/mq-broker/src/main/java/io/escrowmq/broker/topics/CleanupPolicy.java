package io.escrowmq.broker.topics;

import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * The rules by which a topic's messages are deleted, as the topic's attributes state them.
 *
 * @param maxAge the topic's own maximum age
 * @param maxBytes the topic's own maximum size on one broker
 * @param compaction present if only the newest message of each key is kept
 */
public record CleanupPolicy(
    Optional<Duration> maxAge, OptionalLong maxBytes, Optional<CompactionPolicy> compaction) {

  /**
   * Reads the policy from the topic's attributes. An invalid value, which an older server may have
   * stored, is treated as absent.
   */
  public static CleanupPolicy of(TopicConfig topic) {
    return new CleanupPolicy(
        TopicAttributes.reserveTime(topic),
        TopicAttributes.retentionBytes(topic),
        TopicAttributes.compaction(topic));
  }

  /** Whether messages must stay after the store's own retention would have deleted them. */
  public boolean outlivesStore(RetentionPolicy store) {
    return compaction.isPresent()
        || maxBytes.isPresent()
        || maxAge.filter(own -> own.compareTo(store.maxAge()) > 0).isPresent();
  }

  /**
   * Returns the age at which a message is deleted; empty for a compacted topic without its own
   * maximum age.
   */
  public Optional<Duration> effectiveMaxAge(RetentionPolicy store) {
    return maxAge.isPresent() || compaction.isPresent() ? maxAge : Optional.of(store.maxAge());
  }

  /** Whether the topic has any rule of its own. */
  public boolean isCustom() {
    return maxAge.isPresent() || maxBytes.isPresent() || compaction.isPresent();
  }

  /**
   * Whether a change from the earlier policy to this one can delete messages that the earlier
   * policy would have kept, or turns compaction on or off, or changes the compaction key.
   */
  public boolean needsConfirmationAfter(CleanupPolicy earlier, RetentionPolicy store) {
    Duration age = effectiveMaxAge(store).orElse(TopicAttributes.FOREVER);
    return age.compareTo(earlier.effectiveMaxAge(store).orElse(TopicAttributes.FOREVER)) < 0
        || maxBytes.orElse(Long.MAX_VALUE) < earlier.maxBytes.orElse(Long.MAX_VALUE)
        || !keySource().equals(earlier.keySource());
  }

  /** Returns the source of the compaction key; empty if the topic is not compacted. */
  public Optional<CompactionPolicy.KeySource> keySource() {
    return compaction.map(CompactionPolicy::keySource);
  }
}
