package io.escrowmq.archive;

import io.escrowmq.archive.bucket.ArchiveException;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.format.ObjectIndex;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.archive.format.ObjectReader;
import io.escrowmq.spi.storage.ArchiveTier;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.QueueReaders;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The administrative operations on one broker's archive. Thread-safe. Methods throw {@link
 * ArchiveException} or {@link StorageException}.
 */
public final class ArchiveAdmin {
  private static final Logger LOG = LoggerFactory.getLogger(ArchiveAdmin.class);

  private final ArchiveContext context;
  private final BacklogScanner scanner;
  private final QueueReaders readers;
  private final ArchiveTier tier;

  ArchiveAdmin(
      ArchiveContext context, BacklogScanner scanner, QueueReaders readers, ArchiveTier tier) {
    this.context = context;
    this.scanner = scanner;
    this.readers = readers;
    this.tier = tier;
  }

  public ArchiveTier tier() {
    return tier;
  }

  public String url() {
    return context.options().url();
  }

  public String archiveId() {
    return context.catalog().store().archiveId();
  }

  /** Returns the archive's problems that need an operator, from memory. */
  public List<ArchiveProblem> problems() {
    return context.monitor().problems();
  }

  /**
   * Throws unless this store may write to the bucket. A restored or copied store may not until
   * {@link #takeOver}, and neither may a store whose bucket fails the check of the {@link
   * BucketMarker}.
   */
  public void requireOwner() {
    context.requireOwner();
    context.marker().require();
  }

  /**
   * Returns the topics that have archived objects or messages waiting for upload, in name order.
   * Reads only the store, not the bucket.
   */
  public List<ArchivedTopic> topics() {
    Map<String, Optional<UploadBacklog>> topics = new TreeMap<>();
    context.catalog().topics().stream()
        .filter(it -> it.nextNumber() > it.firstNumber() || it.dropped())
        .forEach(it -> topics.put(it.topic(), Optional.empty()));
    scanner.scan().forEach(it -> topics.put(it.topic(), Optional.of(it)));
    return topics.entrySet().stream().map(it -> describe(it.getKey(), it.getValue())).toList();
  }

  /**
   * Like {@link #topics}, but also returns topics that have objects in the bucket and are unknown
   * to the store, for example after a restore from an older backup. Lists the bucket.
   */
  public List<ArchivedTopic> topicsWithUnknown() {
    Map<String, ArchivedTopic> byFolder = new HashMap<>();
    topics().forEach(it -> byFolder.put(ObjectName.folder(archiveId(), it.topic()), it));
    for (String folder : context.bucket().folders(ObjectName.topicsFolder(archiveId()))) {
      if (!byFolder.containsKey(folder)) {
        // Read the topic's name from an object's index, because folder names shorten long topic
        // names.
        context.bucket().list(folder).stream()
            .flatMap(it -> new ObjectReader(context.bucket(), it).indexIfIntact().stream())
            .map(ObjectIndex::topic)
            .findFirst()
            .ifPresent(topic -> byFolder.put(folder, describe(topic, Optional.empty())));
      }
    }
    return byFolder.values().stream().sorted(Comparator.comparing(ArchivedTopic::topic)).toList();
  }

  /** Whether consumers can read messages of a topic from the archive. Cheap. */
  public boolean hasMessages(String topic) {
    return context.catalog().messageCount(context.catalog().topic(topic)) > 0;
  }

  /** Whether a topic has ever had archived objects, or has messages waiting for upload. */
  public boolean contains(String topic) {
    TopicRow row = context.catalog().topic(topic);
    return row.nextNumber() > 0
        || row.dropped()
        || scanner.scan().stream().anyMatch(it -> it.topic().equals(topic))
        || !context.bucket().list(ObjectName.folder(archiveId(), topic)).isEmpty();
  }

  private ArchivedTopic describe(String topic, Optional<UploadBacklog> backlog) {
    TopicRow row = context.catalog().topic(topic);
    long messages = context.catalog().messageCount(row);
    ArchivePolicy policy = context.policy();
    return new ArchivedTopic(
        topic,
        policy.isArchived(topic),
        messages,
        row.nextNumber() - row.firstNumber(),
        row.sizeBytes(),
        messages == 0
            ? null
            : Instant.ofEpochMilli(
                context.catalog().object(topic, row.liveNumber()).firstStoreMs()),
        backlog.map(UploadBacklog::messages).orElse(0L),
        backlog.map(it -> Instant.ofEpochMilli(it.oldestStoreMs())).orElse(null),
        policy.isArchived(topic) ? policy.maxAge(topic).toHours() : 0,
        policy.lock(topic, 0).mode() != ObjectLock.Mode.OFF);
  }

  /**
   * Verifies the next page of a topic's objects by reading them from the bucket, starting with the
   * object that has the sequence number {@code fromNumber}.
   *
   * @param deleteUnknown whether the last page deletes the objects of this store's failed uploads
   */
  public VerificationPage verify(String topic, long fromNumber, boolean deleteUnknown) {
    if (deleteUnknown) {
      requireOwner();
    }
    return new ArchiveVerifier(context, context.catalog().topic(topic))
        .verify(fromNumber, deleteUnknown);
  }

  /**
   * Makes a restored or copied store the owner of the archive, which allows the store to upload and
   * delete objects. Returns false if the store is already the owner.
   */
  public boolean takeOver() {
    if (context.catalog().store().owner()) {
      return false;
    }
    context.catalog().takeOver((int) context.random().getAsLong());
    return true;
  }

  /**
   * Stops archiving a topic. Messages that exist only in the archive become unreadable. Older
   * blocks are deleted first, because a gap in a queue could remove a tombstone and keep its value.
   *
   * @return the number of messages that consumers can no longer read
   */
  public long drop(String topic) {
    TopicRow row = context.catalog().topic(topic);
    Map<QueueId, QueueBounds> lost = new HashMap<>();
    for (int number : row.marks().keySet()) {
      QueueId queue = new QueueId(topic, number);
      QueueBounds before = context.bounds(queue);
      lost.put(
          queue,
          context
              .policy()
              .blocks()
              .deleteIfOlder(queue, tier.localStartOffset(queue))
              .filter(blocks -> blocks.min() < before.min())
              .orElse(before));
    }
    context.catalog().drop(topic);
    lost.replaceAll((queue, before) -> new QueueBounds(before.min(), context.bounds(queue).min()));
    LOG.warn(
        "topic {} was dropped from the archive; its archived messages count as deleted by retention",
        topic);
    readers.forgotten(lost);
    return lost.values().stream().mapToLong(QueueBounds::size).sum();
  }
}
