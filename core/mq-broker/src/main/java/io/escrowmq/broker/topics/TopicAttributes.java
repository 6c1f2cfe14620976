package io.escrowmq.broker.topics;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.TopicConfig;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The topic attributes that the broker interprets (source of names and values: Apache RocketMQ
 * 5.x). Other attributes are only stored.
 */
public final class TopicAttributes {

  /** The type of messages that the topic accepts. */
  public static final String MESSAGE_TYPE = "message.type";

  /** The topic's retention in whole hours, or -1 for the store's retention. */
  public static final String RESERVE_TIME = "reserve.time";

  /** The topic's maximum size on one broker in bytes, or -1 for none. */
  public static final String RETENTION_BYTES = "retention.bytes";

  /** The topic's backlog quota on one broker in bytes, or -1 for a share of the broker's budget. */
  public static final String BACKLOG_BYTES = "backlog.bytes";

  /** The stream application whose late events the topic has. */
  public static final String LATE_EVENTS_OF = "late.events.of";

  /** DELETE, or COMPACTION to keep only the newest message of each key. */
  public static final String CLEANUP_POLICY = "cleanup.policy";

  /**
   * The message property by which the topic is compacted: the name of a {@link
   * CompactionPolicy.KeySource}.
   */
  public static final String COMPACTION_KEY = "compaction.key";

  /** See {@link CompactionPolicy#minLag}. The name is Kafka's. */
  public static final String MIN_COMPACTION_LAG_MS = "min.compaction.lag.ms";

  /** See {@link CompactionPolicy#tombstoneRetention}. The name is Kafka's. */
  public static final String DELETE_RETENTION_MS = "delete.retention.ms";

  /** The value of {@link #CLEANUP_POLICY} for a compacted topic. */
  public static final String COMPACTION = "COMPACTION";

  /** The longest retention, which stands for no limit. */
  public static final Duration FOREVER = Duration.ofDays(36_500);

  /** The smallest size limit. A smaller number was probably meant in another unit. */
  public static final long MIN_RETENTION_BYTES = 1L << 20;

  static final String DELETE = "DELETE";

  private static final Duration DEFAULT_COMPACTION_LAG = Duration.ofMinutes(10);
  private static final Duration DEFAULT_TOMBSTONE_RETENTION = Duration.ofDays(1);

  private static final String NORMAL = "NORMAL";
  private static final String FIFO = "FIFO";
  private static final String DELAY = "DELAY";
  private static final String TRANSACTION = "TRANSACTION";
  private static final String PRIORITY = "PRIORITY";

  /** The known message types. */
  private static final List<String> TYPES =
      List.of("UNSPECIFIED", NORMAL, FIFO, DELAY, TRANSACTION, "MIXED", PRIORITY);

  private TopicAttributes() {}

  /** An attribute that the broker cannot honour. */
  public record Problem(String attribute, String value, String remedy) {}

  /**
   * Rejects a change that adds an attribute that the broker cannot honour. An invalid attribute
   * that {@code before} already has is tolerated, so that it does not block other changes.
   */
  public static void check(TopicConfig topic, @Nullable TopicConfig before) {
    if (before != null) {
      CompactionKeys.requireSameQueues(before, topic);
    }
    List<Problem> known = before == null ? List.of() : problems(before);
    for (Problem problem : problems(topic)) {
      if (!known.contains(problem)) {
        throw BrokerExceptions.invalidParameter(
            "topic %s cannot have %s=%s"
                .formatted(topic.name(), problem.attribute(), problem.value()),
            problem.remedy());
      }
    }
  }

  /** Returns the attributes that the broker cannot honour, in name order. */
  public static List<Problem> problems(TopicConfig topic) {
    return new TreeMap<>(topic.attributes())
        .entrySet().stream()
            .flatMap(it -> problemOf(topic, it.getKey(), it.getValue()).stream())
            .toList();
  }

  private static Optional<Problem> problemOf(TopicConfig topic, String name, String value) {
    return name.equals(MESSAGE_TYPE)
        ? remedyForType(topic, value).map(remedy -> new Problem(name, value, remedy))
        : CleanupAttributeRules.problemOf(topic, name, value);
  }

  private static Optional<String> remedyForType(TopicConfig topic, String type) {
    if (!TYPES.contains(type)) {
      return Optional.of(
          (type.equals("LITE") ? "Lite topics are not supported. " : "")
              + "Use one of "
              + String.join(", ", TYPES)
              + ".");
    }
    return type.equals(PRIORITY) && isCompacted(topic)
        ? Optional.of("A compacted topic chooses queues by key, not by priority. Use two topics.")
        : Optional.empty();
  }

  /** Returns the topic's own retention, if it has one. */
  public static Optional<Duration> reserveTime(TopicConfig topic) {
    return number(topic, RESERVE_TIME)
        .filter(hours -> hours >= 1 && hours <= FOREVER.toHours())
        .map(Duration::ofHours);
  }

  static OptionalLong retentionBytes(TopicConfig topic) {
    return size(topic, RETENTION_BYTES);
  }

  /** Returns the topic's own backlog quota, if it has one. */
  public static OptionalLong backlogBytes(TopicConfig topic) {
    return size(topic, BACKLOG_BYTES);
  }

  static OptionalLong size(TopicConfig topic, String attribute) {
    return number(topic, attribute).filter(bytes -> bytes >= MIN_RETENTION_BYTES).stream()
        .mapToLong(Long::longValue)
        .findFirst();
  }

  /** Returns the topic's compaction settings, if the topic is compacted. */
  public static Optional<CompactionPolicy> compaction(TopicConfig topic) {
    return compactionKey(topic)
        .map(source ->
            new CompactionPolicy(
                source,
                millis(topic, MIN_COMPACTION_LAG_MS).orElse(DEFAULT_COMPACTION_LAG),
                millis(topic, DELETE_RETENTION_MS).orElse(DEFAULT_TOMBSTONE_RETENTION)));
  }

  /** Returns the source of a compacted topic's keys. Cheap enough for every send. */
  static Optional<CompactionPolicy.KeySource> compactionKey(TopicConfig topic) {
    return COMPACTION.equals(topic.attributes().get(CLEANUP_POLICY))
            && CleanupAttributeRules.isCompactable(topic.name())
        ? Optional.of(keySource(topic).orElse(CompactionPolicy.KeySource.ANY))
        : Optional.empty();
  }

  static Optional<CompactionPolicy.KeySource> keySource(TopicConfig topic) {
    return Arrays.stream(CompactionPolicy.KeySource.values())
        .filter(source -> source.name().equals(topic.attributes().get(COMPACTION_KEY)))
        .findFirst();
  }

  static Optional<Duration> millis(TopicConfig topic, String attribute) {
    return number(topic, attribute)
        .filter(ms -> ms >= 0 && ms <= FOREVER.toMillis())
        .map(Duration::ofMillis);
  }

  private static Optional<Long> number(TopicConfig topic, String attribute) {
    return Optional.ofNullable(topic.attributes().get(attribute))
        .map(String::strip)
        .filter(text -> text.matches("[+-]?[0-9]{1,18}"))
        .map(Long::valueOf);
  }

  /**
   * Rejects a message whose type the topic does not accept. A FIFO topic also accepts NORMAL
   * messages, because the producer chooses the queue and need not supply an ordering key. A DELAY
   * topic also accepts NORMAL messages, because a message that is already due needs no delay.
   *
   * @param delayIsOver whether the message is a forwarded one whose delivery time has passed
   */
  public static void checkKind(TopicConfig topic, PropertyScan scan, boolean delayIsOver) {
    String type = topic.attributes().get(MESSAGE_TYPE);
    if (type == null) {
      return;
    }
    String kind = kindOf(scan, delayIsOver);
    boolean fits =
        switch (type) {
          case NORMAL, TRANSACTION -> kind.equals(type);
          case FIFO, DELAY -> kind.equals(type) || kind.equals(NORMAL);
          default -> true;
        };
    if (!fits) {
      throw BrokerExceptions.illegalMessage(
          "topic %s accepts only %s messages (%s), but this message is %s"
              .formatted(topic.name(), type, MESSAGE_TYPE, kind),
          "Send the message to a topic of that type, or set this topic's "
              + MESSAGE_TYPE
              + " to MIXED, which accepts all types.");
    }
  }

  public static boolean isCompacted(TopicConfig topic) {
    return compactionKey(topic).isPresent();
  }

  /** Whether each write queue of the topic is a priority level. */
  public static boolean isPriorityTopic(TopicConfig topic) {
    return PRIORITY.equals(topic.attributes().get(MESSAGE_TYPE)) && !isCompacted(topic);
  }

  public static boolean isTransactionTopic(TopicConfig topic) {
    return TRANSACTION.equals(topic.attributes().get(MESSAGE_TYPE));
  }

  private static String kindOf(PropertyScan scan, boolean delayIsOver) {
    if (scan.isTransactional()) {
      return TRANSACTION;
    }
    if (scan.hasDelay() && !delayIsOver) {
      return DELAY;
    }
    return scan.hasOrderingKey() ? FIFO : NORMAL;
  }
}
