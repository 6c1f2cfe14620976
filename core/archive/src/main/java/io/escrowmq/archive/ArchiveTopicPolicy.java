package io.escrowmq.archive;

import java.time.Duration;
import java.util.Optional;

/**
 * The attributes of a topic that concern the archive.
 *
 * @param maxAge the topic's own retention
 * @param compacted a compacted topic is not uploaded, because objects are never rewritten
 */
public record ArchiveTopicPolicy(Optional<Duration> maxAge, boolean compacted) {

  public static final ArchiveTopicPolicy DEFAULT = new ArchiveTopicPolicy(Optional.empty(), false);
}
