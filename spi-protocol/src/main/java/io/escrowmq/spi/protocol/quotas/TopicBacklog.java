package io.escrowmq.spi.protocol.quotas;

import java.util.Locale;
import java.util.Optional;

/**
 * The messages of a topic on one broker that retention must keep for unfinished readers.
 *
 * @param group the group that keeps most of them; empty if they are kept for another reader
 * @param bytes their uncompressed size
 * @param quotaBytes the size at which the topic refuses sends; at least 1
 */
public record TopicBacklog(String topic, Optional<String> group, long bytes, long quotaBytes) {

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
