package io.escrowmq.spi.protocol;

import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * Reports the messages that retention has deleted, or will delete, before a consumer group has read
 * them. Blocking and thread-safe.
 */
public interface RetentionReport {

  /** The empty report, for a broker without this information. */
  RetentionReport UNKNOWN =
      new RetentionReport() {

        @Override
        public List<Unread> deleted() {
          return List.of();
        }

        @Override
        public List<Unread> endangered() {
          return List.of();
        }

        @Override
        public Duration unseen() {
          return Duration.ZERO;
        }
      };

  /** Returns the messages that were deleted unread in the last seven days. */
  List<Unread> deleted();

  /** Returns the messages that a group has not read and that retention will delete soon. */
  List<Unread> endangered();

  /**
   * Returns how much longer than configured messages are currently kept, measured by the wall
   * clock. Retention does not count time during which the store was closed, or a forward step of
   * the clock.
   */
  Duration unseen();

  /**
   * Returns the maximum retention time of a topic, or the store's retention time if the topic does
   * not exist. Empty if unknown, or if the topic's messages have no maximum age.
   */
  default Optional<Duration> keptFor(String topic) {
    return Optional.empty();
  }

  /**
   * Returns the size in bytes that counts towards the topic's size limit, as of the last retention
   * pass. Empty if the topic has no size limit, or has not been measured yet.
   */
  default OptionalLong sizeBytes(String topic) {
    return OptionalLong.empty();
  }

  /**
   * Returns the number of offsets within the queue's bounds whose messages compaction has removed.
   */
  default long compactedOffsets(QueueId queue) {
    return 0;
  }

  /**
   * Returns the messages that retention and compaction would delete now if the topic had this
   * configuration. Changes nothing, and reads a bounded amount of data. Empty if unknown.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} for an invalid attribute
   */
  default Optional<Preview> preview(TopicConfig changed) {
    return Optional.empty();
  }

  /** Returns the backlogs that have reached {@link TopicBacklog#URGENT_PERCENT} of their quota. */
  default List<TopicBacklog> largeBacklogs() {
    return List.of();
  }

  /** Returns the space of the store's file system; empty if unknown, as for a database. */
  default Optional<DiskSpace> diskSpace() {
    return Optional.empty();
  }

  /** The size of a file system, and the part that the store can still use. */
  record DiskSpace(long totalBytes, long freeBytes) {}

  /**
   * The messages that a topic's configuration would delete.
   *
   * @param unread the number of these messages that some group has not received yet; all of them if
   *     no group reads the topic
   * @param unreadByGroup the number for each group that has not received all of these messages
   * @param oldestRemainingMs the store time of the oldest message that the limits on age and size
   *     keep, in milliseconds since the epoch; empty if they keep none
   * @param estimated whether the numbers come from samples, or count offsets whose messages
   *     compaction has already deleted
   * @param compaction present if the change turns compaction on or changes its key
   */
  record Preview(
      long messages,
      long unread,
      Map<String, Long> unreadByGroup,
      OptionalLong oldestRemainingMs,
      boolean estimated,
      Optional<CompactionSample> compaction) {}

  /**
   * The effect of compaction on the oldest messages of a topic's queues.
   *
   * @param examined the number of messages that were read
   * @param superseded the examined messages that have a later examined message with the same key
   * @param withoutKey the examined messages that compaction keeps because they have no key
   * @param complete whether all messages were examined; otherwise compaction may delete more
   */
  record CompactionSample(long examined, long superseded, long withoutKey, boolean complete) {}

  /**
   * A set of unread messages.
   *
   * @param consumerGroup the group that should have read the messages; empty if no group reads the
   *     topic
   * @param sinceMs when the first of the messages were deleted, in milliseconds since the epoch; 0
   *     if the messages still exist
   */
  record Unread(String consumerGroup, String topic, long messages, long sinceMs) {}

  /**
   * The messages of a topic on one broker that retention must keep for unfinished readers.
   *
   * @param group the group that keeps most of them; empty if they are kept for another reader
   * @param bytes their uncompressed size
   * @param quotaBytes the size at which the topic refuses sends; at least 1
   */
  record TopicBacklog(String topic, Optional<String> group, long bytes, long quotaBytes) {

    /** From this percentage of its quota on, a backlog is urgent. */
    public static final int URGENT_PERCENT = 80;

    public long usedPercent() {
      return (long) (100.0 * bytes / quotaBytes);
    }

    public boolean isFull() {
      return bytes >= quotaBytes;
    }

    /** Describes the backlog for an operator or a refused producer. */
    public String problem() {
      return String.format(
          Locale.ROOT,
          "topic %s %s its backlog quota of %,.1f MB: %,.1f MB are kept for %s",
          topic,
          isFull() ? "refuses sends, because it has reached" : "will refuse sends at",
          quotaBytes / 1048576.0,
          bytes / 1048576.0,
          group.map(it -> "group " + it).orElse("device sessions, a replay or its first group"));
    }

    /** Returns whole sentences. */
    public String remedy() {
      return group
              .map(_ ->
                  "Start or repair the group's consumers, resend or purge its dead letters, or delete the group if it is obsolete.")
              .orElse("Start the topic's readers, or give the topic a retention of its own.")
          + " './mq topic update --backlog-quota' sets a larger quota.";
    }
  }
}
