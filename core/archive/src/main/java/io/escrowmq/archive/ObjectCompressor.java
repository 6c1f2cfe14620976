package io.escrowmq.archive;

import io.escrowmq.archive.UploadBacklog.PendingQueue;
import io.escrowmq.archive.format.CompressedBlock;
import io.escrowmq.archive.format.MessageBlock;
import io.escrowmq.archive.format.ObjectBuilder;
import io.escrowmq.archive.format.PlainBlock;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;

/**
 * Reads the blocks of an object on the caller's thread, and compresses them in parallel. The result
 * depends on neither the number nor the timing of the threads.
 */
final class ObjectCompressor implements AutoCloseable {

  private static final ReadLimits BLOCK = new ReadLimits(8192, ObjectBuilder.BLOCK_BYTES);
  private static final int MAX_THREADS = 8;
  private static final int MAX_READ_AHEAD_BYTES = 4 << 20;

  private final Function<QueueId, MessageLog> logs;
  private final CompressionPriority priority;
  private final long objectBytes;
  private final ExecutorService threads;

  /**
   * The compressed blocks of an object. {@code rest} is the part of the topic's backlog that did
   * not fit into the object.
   */
  record PreparedObject(ObjectBuilder builder, UploadBacklog rest) {}

  /**
   * Creates a compressor with one thread for each full object that waits, so that an archive that
   * keeps up leaves the other processors to requests.
   *
   * @param backlogBytes the estimated compressed size of all waiting messages
   */
  ObjectCompressor(
      Function<QueueId, MessageLog> logs,
      CompressionPriority priority,
      long objectBytes,
      long backlogBytes) {
    this.logs = logs;
    this.priority = priority;
    this.objectBytes = objectBytes;
    int maxThreads = Math.min(MAX_THREADS, Runtime.getRuntime().availableProcessors());
    this.threads =
        Executors.newFixedThreadPool(
            Math.clamp(backlogBytes / objectBytes, 1, maxThreads),
            Thread.ofPlatform().daemon().name("archive-compress-", 0).factory());
  }

  /**
   * Reads and compresses the messages for a topic's next object. The oldest messages across all
   * queues come first, because an engine's retention deletes in that order.
   */
  PreparedObject prepare(UploadBacklog backlog) {
    ObjectBuilder builder = new ObjectBuilder();
    Queue<PendingQueue> oldestFirst =
        new PriorityQueue<>(Comparator.comparingLong(PendingQueue::firstStoreMs));
    oldestFirst.addAll(backlog.queues());
    Queue<CompletableFuture<CompressedBlock>> pending = new ArrayDeque<>();
    long pendingBytes = 0;
    while (true) {
      // Pending blocks count with their uncompressed size, so that every block that is read fits.
      if (!oldestFirst.isEmpty()
          && pendingBytes < MAX_READ_AHEAD_BYTES
          && !builder.isFull(objectBytes - pendingBytes, pending.size())) {
        Optional<PlainBlock> block = readOldest(oldestFirst);
        if (block.isPresent()) {
          pendingBytes += block.get().sizeBytes();
          pending.add(
              CompletableFuture.supplyAsync(() -> priority.run(block.get()::compress), threads));
        }
      } else if (pending.isEmpty()) {
        return new PreparedObject(
            builder, new UploadBacklog(backlog.topic(), List.copyOf(oldestFirst)));
      } else {
        pendingBytes -= builder.add(pending.remove().join()).plainBytes();
      }
    }
  }

  /** Takes one block from the first queue; empty if that queue has been trimmed meanwhile. */
  private Optional<PlainBlock> readOldest(Queue<PendingQueue> oldestFirst) {
    PendingQueue next = oldestFirst.remove();
    long from = next.offsets().min();
    try (MessageBatch batch =
        logs.apply(next.queue()).readRecordBatches(next.queue(), from, BLOCK)) {
      if (batch.messages().isEmpty()) {
        return Optional.empty();
      }
      PlainBlock block = new PlainBlock(startingAt(from, batch.messages()));
      QueueBounds rest = new QueueBounds(block.endOffset(), next.offsets().max());
      if (rest.size() > 0) {
        oldestFirst.add(
            new PendingQueue(next.queue(), rest, block.lastStoreMs(), next.firstBytes()));
      }
      return Optional.of(block);
    }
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

  @Override
  public void close() {
    threads.close();
  }
}
