package io.escrowmq.archive;

import io.escrowmq.archive.UploadBacklog.PendingQueue;
import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.catalog.UploadMark;
import io.escrowmq.archive.format.BlockEntry;
import io.escrowmq.archive.format.MessageBlock;
import io.escrowmq.archive.format.ObjectBuilder;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Uploads a topic's oldest waiting messages as one object, reads the object back, and then adds the
 * object to the catalog. A failure before the catalog write may leave an unlisted object in the
 * bucket, but the messages are uploaded again. Thread-safe; the objects of one topic must be stored
 * in order.
 */
final class ArchiveUploader {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveUploader.class);
  private static final ReadLimits BLOCK = new ReadLimits(8192, ObjectBuilder.BLOCK_BYTES);

  private final ArchiveContext context;
  private volatile DefaultRetention lastDefault = DefaultRetention.NONE;

  /**
   * For each queue, the offset up to which the engine's retention wants to delete messages that are
   * not uploaded yet.
   */
  private final Map<QueueId, Long> requestedBelow = new ConcurrentHashMap<>();

  /**
   * For each topic, the average message size in its last object, which predicts when a backlog
   * fills an object.
   */
  private final Map<String, Double> bytesPerMessage = new ConcurrentHashMap<>();

  /**
   * The compressed blocks of an object. {@code rest} is the part of the topic's backlog that did
   * not fit into the object.
   */
  record PreparedObject(ObjectBuilder builder, List<BlockEntry> blocks, UploadBacklog rest) {}

  ArchiveUploader(ArchiveContext context) {
    this.context = context;
  }

  /**
   * Requests the upload of a queue's messages below the offset, even if they do not fill an object.
   * Returns false if the same request was already made. Thread-safe.
   */
  boolean request(QueueId queue, long belowOffset) {
    return !Long.valueOf(belowOffset).equals(requestedBelow.put(queue, belowOffset));
  }

  boolean isDue(UploadBacklog backlog) {
    double messageBytes =
        bytesPerMessage.getOrDefault(
            backlog.topic(), (double) backlog.queues().getFirst().firstBytes());
    return context.time().nowMs() - backlog.oldestStoreMs()
            >= context.options().maxWait().toMillis()
        || backlog.messages() * messageBytes >= context.options().objectBytes()
        || backlog.queues().stream()
            .anyMatch(it -> it.offsets().min() < requestedBelow.getOrDefault(it.queue(), 0L));
  }

  /**
   * Uploads the object and writes its row. Returns false without uploading if the object is empty,
   * its topic was dropped, or its offsets overlap those that are already archived.
   */
  boolean upload(PreparedObject object) {
    String topic = object.rest().topic();
    TopicRow before = context.catalog().topic(topic);
    List<BlockEntry> blocks = object.blocks();
    if (blocks.isEmpty() || before.dropped()) {
      return false;
    }
    Map<Integer, UploadMark> marks = new HashMap<>(before.marks());
    Map<Integer, Long> starts = new HashMap<>();
    for (BlockEntry block : blocks) {
      UploadMark last =
          marks.put(block.queue(), new UploadMark(block.endOffset(), block.lastStoreMs()));
      if (last == null || last.endOffset() < block.firstOffset()) {
        // The archived range starts anew at this block: the messages before it were trimmed, or
        // deleted while the topic was not archived.
        starts.put(block.queue(), block.firstOffset());
      } else if (last.endOffset() > block.firstOffset()) {
        return false; // Already archived by an earlier upload whose catalog write seemed to fail.
      }
    }
    ObjectName name =
        new ObjectName(
            before.nextNumber(),
            context.catalog().store().generation(),
            (int) context.random().getAsLong());
    context.monitor().uploadsInFlight.add(name);
    try {
      ObjectRow row = store(before, name, object, marks);
      context
          .catalog()
          .update(before, before.with(row).startingAt(starts), List.of(row.put(topic)));
      context.monitor().uploadedBytes.add(row.sizeBytes());
      LOG.debug(
          "archived object {} of topic {} with {} bytes", name.number(), topic, row.sizeBytes());
      return true;
    } finally {
      context.monitor().uploadsInFlight.remove(name);
    }
  }

  private ObjectRow store(
      TopicRow topic, ObjectName name, PreparedObject object, Map<Integer, UploadMark> marks) {
    List<BlockEntry> blocks = object.blocks();
    String fullName = name.in(context.catalog().store().archiveId(), topic.topic());
    byte[] content = object.builder().build(fullName, topic.topic(), topic.lastSha256());
    ObjectLock lock = lockFor(topic.topic());
    context.marker().extendLock(lock);
    StoredObject stored = context.bucket().putVerified(fullName, content, lock);
    return new ObjectRow(
        name,
        stored.versionId(),
        content.length,
        ObjectChecksums.sha256(content),
        blocks.stream().mapToLong(BlockEntry::firstStoreMs).min().orElseThrow(),
        blocks.stream().mapToLong(BlockEntry::lastStoreMs).max().orElseThrow(),
        lock.untilMs(),
        ObjectRow.IN_USE,
        Map.copyOf(marks));
  }

  private ObjectLock lockFor(String topic) {
    DefaultRetention retention = context.bucket().defaultRetention();
    if (!retention.equals(lastDefault)) {
      lastDefault = retention;
      retention.conflictWith(context.options().lock()).ifPresent(LOG::warn);
    }
    long nowMs = context.time().nowMs();
    return retention.strengthen(context.policy().lock(topic, nowMs), nowMs);
  }

  /**
   * Reads and compresses the messages for a topic's next object. The oldest messages across all
   * queues come first, because an engine's retention deletes in that order.
   */
  PreparedObject prepare(UploadBacklog backlog) {
    ObjectBuilder builder = new ObjectBuilder(context.monitor().compressionPriority::yieldIfLow);
    PriorityQueue<PendingQueue> oldestFirst =
        new PriorityQueue<>(Comparator.comparingLong(PendingQueue::firstStoreMs));
    oldestFirst.addAll(backlog.queues());
    List<BlockEntry> blocks = new ArrayList<>();
    while (!oldestFirst.isEmpty() && !builder.isFull(context.options().objectBytes())) {
      PendingQueue next = oldestFirst.remove();
      long from = next.offsets().min();
      try (MessageBatch batch =
          context.localLog(next.queue()).readRecordBatches(next.queue(), from, BLOCK)) {
        if (!batch.messages().isEmpty()) {
          BlockEntry block = builder.add(startingAt(from, batch.messages()));
          blocks.add(block);
          QueueBounds rest = new QueueBounds(block.endOffset(), next.offsets().max());
          if (rest.size() > 0) {
            oldestFirst.add(
                new PendingQueue(next.queue(), rest, block.lastStoreMs(), next.firstBytes()));
          }
        }
      }
    }
    long messages = blocks.stream().mapToLong(it -> it.endOffset() - it.firstOffset()).sum();
    if (messages > 0) {
      bytesPerMessage.put(backlog.topic(), (double) builder.countedBytes() / messages);
    }
    return new PreparedObject(
        builder, blocks, new UploadBacklog(backlog.topic(), List.copyOf(oldestFirst)));
  }

  /**
   * Returns the records up to the first gap in their offsets. A gap appears if compaction is
   * enabled for the topic during the read.
   */
  private static List<Message> consecutive(List<Message> records) {
    int count = 1;
    while (count < records.size()
        && records.get(count).queueOffset() == MessageBlock.endOffset(records.get(count - 1))) {
      count++;
    }
    return records.subList(0, count);
  }

  /**
   * Returns the records to archive, from exactly this offset on. If the offset lies inside a record
   * batch, returns only the rest of that batch, unpacked into single messages.
   */
  private static List<Message> startingAt(long offset, List<Message> records) {
    Message first = records.getFirst();
    return first.queueOffset() == offset
        ? consecutive(records)
        : MessageBlock.unpack(first).stream().filter(it -> it.queueOffset() >= offset).toList();
  }
}
