package io.escrowmq.broker.topics;

import static io.escrowmq.broker.topics.TopicAttributes.CLEANUP_POLICY;
import static io.escrowmq.broker.topics.TopicAttributes.COMPACTION;
import static io.escrowmq.broker.topics.TopicAttributes.COMPACTION_KEY;
import static io.escrowmq.broker.topics.TopicAttributes.DELETE_RETENTION_MS;
import static io.escrowmq.broker.topics.TopicAttributes.MIN_COMPACTION_LAG_MS;
import static io.escrowmq.broker.topics.TopicAttributes.RESERVE_TIME;
import static io.escrowmq.broker.topics.TopicAttributes.RETENTION_BYTES;

import io.escrowmq.broker.settings.TopicNames;
import io.escrowmq.broker.topics.TopicAttributes.Problem;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.Locale;
import java.util.Optional;

/**
 * Validates the attributes of retention and compaction. The names that Kafka or RocketMQ use for
 * these settings, such as {@code retention.ms}, are refused if EscrowMQ does not support them,
 * because they would be stored without any effect, and the topic's retention would differ from the
 * one that its owner expects. Stateless.
 */
final class CleanupAttributeRules {

  private static final String HOURS_HINT =
      "Use whole hours from 1 to %s (for ever), or -1 for the store's retention."
          .formatted(TopicAttributes.FOREVER.toHours());

  private CleanupAttributeRules() {}

  /**
   * Returns the problem of one attribute; empty if the attribute is valid or does not concern
   * retention or compaction.
   */
  static Optional<Problem> problemOf(TopicConfig topic, String name, String value) {
    return remedy(topic, name, value).map(remedy -> new Problem(name, value, remedy));
  }

  /**
   * Whether the topic may be compacted. Retry, dead-letter, reply and trace topics may not, because
   * each of their messages counts even if a later one has the same key.
   */
  static boolean isCompactable(String topic) {
    return !TopicNames.isRetry(topic)
        && !TopicNames.isDeadLetter(topic)
        && !TopicNames.isReply(topic)
        && !topic.equals(TopicNames.TRACE);
  }

  private static Optional<String> remedy(TopicConfig topic, String name, String value) {
    return switch (name) {
      case RESERVE_TIME ->
          unless(isNoLimit(value) || TopicAttributes.reserveTime(topic).isPresent(), HOURS_HINT);
      case RETENTION_BYTES, TopicAttributes.BACKLOG_BYTES ->
          unless(
              isNoLimit(value) || TopicAttributes.size(topic, name).isPresent(),
              "Use a number of bytes without a unit, at least %s (1 MB), or -1 for the default."
                  .formatted(TopicAttributes.MIN_RETENTION_BYTES));
      case CLEANUP_POLICY -> policyRemedy(topic, value);
      case COMPACTION_KEY, MIN_COMPACTION_LAG_MS, DELETE_RETENTION_MS ->
          compactionRemedy(topic, name);
      default -> foreignNameRemedy(name);
    };
  }

  private static Optional<String> policyRemedy(TopicConfig topic, String value) {
    if (value.equals(COMPACTION)) {
      return unless(
          isCompactable(topic.name()),
          "Retry, dead-letter, reply and trace topics cannot be compacted, because each of their"
              + " messages counts even if a later one has the same key. Set a retention instead.");
    }
    return unless(
        value.equals(TopicAttributes.DELETE),
        "Use DELETE or COMPACTION, in upper case. For Kafka's compact,delete, use COMPACTION"
            + " together with reserve.time or retention.bytes.");
  }

  private static Optional<String> compactionRemedy(TopicConfig topic, String name) {
    if (TopicAttributes.compaction(topic).isEmpty()) {
      return Optional.of(
          "Only a compacted topic has this attribute. Set cleanup.policy=COMPACTION, or remove"
              + " the attribute.");
    }
    return name.equals(COMPACTION_KEY)
        ? unless(TopicAttributes.keySource(topic).isPresent(), "Use ANY, KEYS or ORDERING_KEY.")
        : unless(
            TopicAttributes.millis(topic, name).isPresent(),
            "Use whole milliseconds without a unit, from 0 to %s."
                .formatted(TopicAttributes.FOREVER.toMillis()));
  }

  /**
   * Returns the remedy if the name is another broker's name for a cleanup setting, or a different
   * spelling of such a setting (source of the names: the topic and broker configurations of Apache
   * Kafka and RocketMQ).
   */
  private static Optional<String> foreignNameRemedy(String name) {
    String plain =
        name.strip()
            .replaceAll("(?<=[a-z])(?=[A-Z])|[-_]", ".")
            .toLowerCase(Locale.ROOT)
            .replaceFirst("^[+.]*(log\\.(cleaner\\.)?)?(local\\.)?", "");
    return switch (plain) {
      case RESERVE_TIME,
          "retention.ms",
          "retention.minutes",
          "retention.hours",
          "file.reserved.time" ->
          Optional.of("The attribute is named reserve.time. " + HOURS_HINT);
      case CLEANUP_POLICY, "delete.policy" ->
          Optional.of("The attribute is named cleanup.policy. Use DELETE or COMPACTION.");
      case RETENTION_BYTES, COMPACTION_KEY, MIN_COMPACTION_LAG_MS, DELETE_RETENTION_MS ->
          Optional.of("The attribute is named " + plain + ".");
      case "max.compaction.lag.ms", "min.cleanable.dirty.ratio", "segment.ms", "segment.bytes" ->
          Optional.of(
              "Remove the attribute: topics have no segments of their own, and the broker decides"
                  + " when to compact. min.compaction.lag.ms delays compaction.");
      default -> Optional.empty();
    };
  }

  private static boolean isNoLimit(String value) {
    return value.strip().equals("-1");
  }

  private static Optional<String> unless(boolean valid, String remedy) {
    return valid ? Optional.empty() : Optional.of(remedy);
  }
}
