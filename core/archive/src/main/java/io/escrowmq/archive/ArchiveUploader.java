package io.escrowmq.archive;

import io.escrowmq.archive.bucket.DefaultRetention;
import io.escrowmq.archive.bucket.ObjectLock;
import io.escrowmq.archive.bucket.StoredObject;
import io.escrowmq.archive.catalog.ObjectRow;
import io.escrowmq.archive.catalog.TopicRow;
import io.escrowmq.archive.catalog.UploadMark;
import io.escrowmq.archive.format.BlockEntry;
import io.escrowmq.archive.format.ObjectBuilder;
import io.escrowmq.archive.format.ObjectChecksums;
import io.escrowmq.archive.format.ObjectName;
import io.escrowmq.spi.storage.QueueId;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The steps of an upload: seal an object, transfer it and read it back, and record it in the
 * catalog. A failure before the catalog write may leave an unlisted object in the bucket, but the
 * messages are uploaded again. Thread-safe; {@link UploadPipeline} orders the steps.
 */
final class ArchiveUploader {

  private static final Logger LOG = LoggerFactory.getLogger(ArchiveUploader.class);
  private static final Duration MAX_FAST_TRANSFER = Duration.ofSeconds(5);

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

  private final Set<String> fastTopics = ConcurrentHashMap.newKeySet();

  /**
   * An object with its final name and bytes.
   *
   * @param before the topic's row without this object
   * @param after the topic's row with this object
   * @param row the object's row, still without version id and lock
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared, and too large to copy.
  record SealedObject(
      TopicRow before, TopicRow after, ObjectRow row, byte[] content, boolean full) {}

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

  /** Estimates the size of the backlog's objects. */
  long estimatedBytes(UploadBacklog backlog) {
    double messageBytes =
        bytesPerMessage.getOrDefault(
            backlog.topic(), (double) backlog.queues().getFirst().firstBytes());
    return (long) (backlog.messages() * messageBytes);
  }

  boolean isDue(UploadBacklog backlog) {
    return context.time().nowMs() - backlog.oldestStoreMs()
            >= context.options().maxWait().toMillis()
        || estimatedBytes(backlog) >= context.options().objectBytes()
        || backlog.queues().stream()
            .anyMatch(it -> it.offsets().min() < requestedBelow.getOrDefault(it.queue(), 0L));
  }

  /**
   * Whether the topic's last full object was transferred quickly. Only then may its transfers
   * overlap: on a slow network they would share the bandwidth and all time out, and with a failing
   * bucket each could leave an unlisted object.
   */
  boolean isFast(String topic) {
    return fastTopics.contains(topic);
  }

  void slowDown(String topic) {
    fastTopics.remove(topic);
  }

  /**
   * Builds the object that follows {@code before}, which the caller must {@link #release}. Returns
   * empty if there are no blocks, or their offsets overlap those that are already archived.
   */
  Optional<SealedObject> seal(TopicRow before, ObjectBuilder builder) {
    List<BlockEntry> blocks = builder.blocks();
    if (blocks.isEmpty()) {
      return Optional.empty();
    }
    long messages = blocks.stream().mapToLong(it -> it.endOffset() - it.firstOffset()).sum();
    bytesPerMessage.put(before.topic(), (double) builder.countedBytes() / messages);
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
        // Already archived by an earlier upload whose catalog write seemed to fail.
        return Optional.empty();
      }
    }
    ObjectName name =
        new ObjectName(
            before.nextNumber(),
            context.catalog().store().generation(),
            (int) context.random().getAsLong());
    byte[] content =
        builder.build(fullName(before.topic(), name), before.topic(), before.lastSha256());
    ObjectRow row =
        new ObjectRow(
            name,
            "",
            content.length,
            ObjectChecksums.sha256(content),
            blocks.stream().mapToLong(BlockEntry::firstStoreMs).min().orElseThrow(),
            blocks.stream().mapToLong(BlockEntry::lastStoreMs).max().orElseThrow(),
            0,
            ObjectRow.IN_USE,
            Map.copyOf(marks));
    context.monitor().uploadsInFlight.add(name);
    return Optional.of(
        new SealedObject(
            before,
            before.with(row).startingAt(starts),
            row,
            content,
            builder.isFull(context.options().objectBytes(), 0)));
  }

  /**
   * Stores the object, reads it back, and returns its complete row.
   *
   * @param precondition must succeed before the object appears in the bucket
   * @param onStored runs before the object is read back
   */
  ObjectRow transfer(SealedObject object, CompletableFuture<?> precondition, Runnable onStored) {
    String topic = object.before().topic();
    byte[] content = object.content();
    ObjectLock lock = lockFor(topic);
    context.marker().extendLock(lock);
    long startMs = context.time().steadyMs();
    StoredObject stored =
        context
            .bucket()
            .putAfter(precondition, fullName(topic, object.row().name()), content, lock);
    onStored.run();
    context.bucket().verify(stored, content);
    if (context.time().steadyMs() - startMs > MAX_FAST_TRANSFER.toMillis()) {
      slowDown(topic);
    } else if (object.full()) {
      fastTopics.add(topic);
    }
    return object.row().storedAs(stored.versionId(), lock.untilMs());
  }

  /** Writes the object's row. Throws unless the topic's stored row is {@code object.before()}. */
  void record(SealedObject object, ObjectRow row) {
    String topic = object.before().topic();
    context.catalog().update(object.before(), object.after(), List.of(row.put(topic)));
    context.monitor().uploadedBytes.add(row.sizeBytes());
    LOG.debug(
        "archived object {} of topic {} with {} bytes",
        row.name().number(),
        topic,
        row.sizeBytes());
  }

  /** Ends an upload. From then on, an object without a row counts as unknown. */
  void release(SealedObject object) {
    context.monitor().uploadsInFlight.remove(object.row().name());
  }

  private String fullName(String topic, ObjectName name) {
    return name.in(context.catalog().store().archiveId(), topic);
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
}
