package io.escrowmq.server.retention;

import io.escrowmq.broker.topics.CleanupPolicy;
import io.escrowmq.spi.protocol.RetentionReport;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.RetentionPolicy;
import java.util.Optional;

/**
 * Describes a topic's retention, previews changes of it, and decides which changes need a
 * confirmation. Stateless.
 *
 * @param store the retention of topics without their own
 * @param archive supplies the default retention of archived topics, in place of the store's
 */
public record TopicRetentionAdmin(RetentionPolicy store, ArchiveTier archive) {

  /** Returns the retention that applies to the topic. */
  public RetentionView view(TopicConfig topic) {
    return RetentionView.of(topic, defaultPolicy(topic));
  }

  /** Returns the effect of a change; empty if it changes neither retention nor compaction. */
  public Optional<RetentionLoss> preview(
      RetentionReport report, TopicConfig before, TopicConfig after) {
    if (before.attributes().equals(after.attributes())) {
      return Optional.empty();
    }
    // Request the preview even if the cleanup policy is unchanged: the broker validates the
    // attributes, so an invalid change fails here too.
    return report
        .preview(after)
        .filter(_ -> !CleanupPolicy.of(before).equals(CleanupPolicy.of(after)))
        .map(preview -> RetentionLoss.of(view(after), needsConfirmation(before, after), preview));
  }

  /**
   * Returns a warning that each queue is compacted separately, if the topic has several queues and
   * the change enables compaction or changes the compaction key.
   */
  public Optional<String> conversionWarning(TopicConfig before, TopicConfig after) {
    var key = CleanupPolicy.of(after).keySource();
    return key.isPresent()
            && !key.equals(CleanupPolicy.of(before).keySource())
            && before.readQueues() > 1
        ? Optional.of(
            "Each queue is compacted by itself. If producers have spread a key over several queues,"
                + " each keeps a value that no later message or tombstone removes;"
                + " copy such a topic into a new compacted topic instead.")
        : Optional.empty();
  }

  /** Whether the change shortens a limit, or turns compaction on or off. */
  public boolean needsConfirmation(TopicConfig before, TopicConfig after) {
    return CleanupPolicy.of(after)
        .needsConfirmationAfter(CleanupPolicy.of(before), defaultPolicy(after));
  }

  /**
   * Whether the change removes a retention attribute from a topic that keeps messages longer than
   * the store's default. A request replaces all attributes, so a script that sets another attribute
   * could remove the retention by accident.
   */
  public boolean dropsLongRetention(TopicConfig before, TopicConfig after) {
    return CleanupPolicy.of(before).outlivesStore(store)
        && RetentionChange.LIMIT_ATTRIBUTES.stream()
            .anyMatch(
                it -> before.attributes().containsKey(it) && !after.attributes().containsKey(it));
  }

  private RetentionPolicy defaultPolicy(TopicConfig topic) {
    return archive.defaultPolicy(topic.name(), store);
  }
}
