package io.escrowmq.archive;

import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The state of a topic in one broker's archive.
 *
 * @param archived false if new messages are not uploaded: the topic is compacted, dropped or
 *     excluded
 * @param messages the number of archived messages that consumers can read
 * @param objects the number of objects, including those that wait for their deletion
 * @param bytes the size of these objects
 * @param oldestAt the store time of the oldest message in an object that is in use
 * @param pendingMessages the number of messages that are not uploaded yet
 * @param pendingSince the store time of the oldest of these messages
 * @param retentionHours the time for which the archive keeps new messages; 0 if the topic is not
 *     archived
 * @param locked whether new objects get an object lock
 */
public record ArchivedTopic(
    String topic,
    boolean archived,
    long messages,
    long objects,
    long bytes,
    @Nullable Instant oldestAt,
    long pendingMessages,
    @Nullable Instant pendingSince,
    long retentionHours,
    boolean locked) {}
