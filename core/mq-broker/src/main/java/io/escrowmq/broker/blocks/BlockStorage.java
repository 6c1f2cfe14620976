package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.QueueOrigins;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.DelegatingStorage;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A store that keeps the oldest messages of a queue in blocks, which are compressed groups of
 * messages in table rows, and the newer messages in the engine's log. The contract of {@link
 * Storage} holds, with these differences: compaction leaves gaps in the offsets; a message's
 * position changes when the message moves into a block; and a trim counts as two mutations, and
 * must not exceed the end of its queue. Thread-safe.
 */
public final class BlockStorage extends DelegatingStorage {

  private final Storage engine;
  private final BlockQueueRegistry registry;
  private final BlockReader reader;

  private final Map<QueueId, Object> writerLocks = new ConcurrentHashMap<>();

  /**
   * Describes the part of a queue that is stored in blocks.
   *
   * @param compactedOffsets the number of offsets without a message
   * @param bytes the sum of the messages' uncompressed sizes
   */
  public record Extent(long endOffset, long compactedOffsets, long bytes) {}

  /** Loads the summaries of all queues with blocks. */
  public BlockStorage(Storage engine) {
    super(engine);
    this.engine = engine;
    this.registry = new BlockQueueRegistry(engine);
    this.reader = new BlockReader(engine.tables());
  }

  /** Returns the summary of a queue whose oldest offsets are in blocks. Served from memory. */
  public Optional<BlockQueue> blocksOf(QueueId queue) {
    return Optional.ofNullable(registry.find(queue)).filter(BlockQueue::hasOffsets);
  }

  /**
   * Whether the engine still has the queue's first message. As in RocketMQ, a new group reads such
   * a queue from its beginning even if the group asks to start at the end. Blocks and the archive
   * do not count, because such a group could otherwise receive years of messages.
   */
  public boolean hasFirstMessageLocally(QueueId queue) {
    long first = Math.max(engine.log().bounds(queue).min(), archive().localStartOffset(queue));
    return first == 0 || first == QueueOrigins.of(tables(), queue);
  }

  /**
   * Whether a search must continue in the archive. The local index omits uploaded blocks, even
   * before they are released.
   */
  public boolean needsArchiveSearch(QueueId queue) {
    long local = archive().localStartOffset(queue);
    return local > 0 && local > engine.log().bounds(queue).min();
  }

  /**
   * Returns the offset below which only the archive has a queue's messages; 0 if there are no such
   * messages.
   */
  public long archivedBelow(QueueId queue) {
    long local = archive().localStartOffset(queue);
    if (local <= engine.log().bounds(queue).min()) {
      return 0;
    }
    long start =
        blocksOf(queue)
            .filter(it -> it.endOffset() >= local)
            .map(BlockQueue::startOffset)
            .orElse(local);
    return start > log().bounds(queue).min() ? start : 0;
  }

  /** Whether some messages of a queue are only in the archive. */
  public boolean hasArchived(QueueId queue) {
    return archivedBelow(queue) > 0;
  }

  /**
   * Returns the log from which the archive uploads a queue: the local log together with the queue's
   * blocks. The blocks are left out if compaction has left gaps in their offsets, because archived
   * objects cannot have gaps. Reads the store.
   */
  public MessageLog withArchivableBlocks(MessageLog local, QueueId queue) {
    return blocksOf(queue).isPresent() && extent(queue).compactedOffsets() == 0
        ? new BlockLog(local, registry, reader)
        : local;
  }

  /**
   * Deletes a queue's blocks if all their messages have been uploaded to the archive. Blocks on
   * storage I/O.
   */
  public void releaseArchived(BlockQueue blocks) {
    QueueId queue = blocks.id();
    // The local start offset must be read before the minimum offset, because the engine's retention
    // can raise both between the two reads.
    if (archive().localStartOffset(queue) >= blocks.endOffset()
        && engine.log().bounds(queue).min() <= blocks.startOffset()) {
      registry.trimBlocks(new TrimRow(queue, blocks.endOffset()));
    }
  }

  /** Returns the summaries of all queues with blocks. Served from memory. */
  public List<BlockQueue> queuesWithBlocks() {
    return registry.all().filter(BlockQueue::hasOffsets).toList();
  }

  /**
   * Returns the number of messages at or after an offset, without the offsets that compaction has
   * removed. Reads the store only if the offset is among the queue's blocks.
   */
  public long countFrom(QueueId id, QueueBounds bounds, long offset) {
    BlockQueue queue = registry.find(id);
    long from = Math.max(offset, bounds.min());
    long engineMin =
        queue == null || from >= queue.endOffset() ? from : engine.log().bounds(id).min();
    if (queue == null || from >= engineMin) {
      return bounds.sizeFrom(from);
    }
    return countInBlocks(queue, from)
        - countInBlocks(queue, engineMin)
        + bounds.sizeFrom(engineMin);
  }

  /** Removes from the set the offsets whose messages compaction has removed. May read the store. */
  public void removeCompacted(QueueId id, NavigableSet<Long> offsets) {
    BlockQueue queue = registry.find(id);
    if (queue == null) {
      return;
    }
    NavigableSet<Long> inBlocks = offsets.headSet(engine.log().bounds(id).min(), false);
    Set<Long> stored = new HashSet<>();
    for (Long next = inBlocks.ceiling(0L); next != null; ) {
      List<Message> block = reader.messagesFrom(queue, next);
      block.stream().map(Message::queueOffset).filter(inBlocks::contains).forEach(stored::add);
      next = block.isEmpty() ? null : inBlocks.higher(block.getLast().queueOffset());
    }
    inBlocks.retainAll(stored);
  }

  /** Returns the messages of a queue's selected blocks, which are read on demand. */
  public Stream<Message> messagesOfBlocks(QueueId id, Predicate<BlockHeader> selected) {
    BlockQueue queue = registry.find(id);
    if (queue == null) {
      return Stream.empty();
    }
    long start = queue.startOffset();
    return Stream.iterate(
            reader.headersFrom(queue, start),
            page -> !page.isEmpty(),
            page -> reader.headersFrom(queue, page.getLast().lastOffset() + 1))
        .flatMap(List::stream)
        .filter(selected)
        .flatMap(it -> reader.messagesFrom(queue, Math.max(start, it.firstOffset())).stream());
  }

  private long countInBlocks(BlockQueue queue, long from) {
    if (from == 0) {
      return queue.messages();
    }
    long[] count = {0};
    reader.visitHeaders(
        queue,
        from,
        header -> {
          count[0] +=
              header.firstOffset() >= from
                  ? header.messages()
                  : reader.messagesFrom(queue, from).size();
          return true;
        });
    return count[0];
  }

  /** Returns the part of a queue that is in blocks; zeros if there is none. Reads the store. */
  public Extent extent(QueueId id) {
    return blocksOf(id).map(this::extentOf).orElse(new Extent(0, 0, 0));
  }

  /** Returns the part of {@link Extent#bytes} that is below an offset. Reads the store. */
  public long bytesBelow(QueueId id, long offset) {
    return blocksOf(id)
        .map(it ->
            extentOf(it).bytes()
                - (offset < it.endOffset() ? extentOf(it.trimmedTo(offset)).bytes() : 0))
        .orElse(0L);
  }

  private Extent extentOf(BlockQueue queue) {
    // The summary still counts the trimmed messages that have not been deleted yet.
    long[] messages = {queue.messages()};
    long[] bytes = {queue.bytes()};
    long start = queue.startOffset();
    reader.visitHeaders(
        queue,
        0,
        header -> {
          if (header.lastOffset() < start) {
            messages[0] -= header.messages();
            bytes[0] -= header.bytes();
          } else if (header.firstOffset() < start) {
            reader.messagesFrom(queue, header.firstOffset()).stream()
                .filter(it -> it.queueOffset() < start)
                .forEach(it -> {
                  messages[0]--;
                  bytes[0] -= it.size();
                });
          }
          return header.lastOffset() < start;
        });
    return new Extent(queue.endOffset(), queue.endOffset() - start - messages[0], bytes[0]);
  }

  /**
   * Runs a change of a queue's blocks, after any other change of that queue has ended.
   *
   * @param cancelled polled between steps; true ends the change with a {@link
   *     java.util.concurrent.CancellationException}
   */
  public void modify(QueueId queue, BooleanSupplier cancelled, Consumer<BlockWriter> change) {
    synchronized (writerLocks.computeIfAbsent(queue, _ -> new Object())) {
      change.accept(new BlockWriter(engine, registry, reader, queue, cancelled));
    }
  }

  /**
   * Deletes the engine's copies of the offsets that a queue's blocks cover. Blocks on storage I/O.
   */
  public void trimEngine(BlockQueue blocks) {
    long min = engine.log().bounds(blocks.id()).min();
    if (blocks.startOffset() <= min && min < blocks.endOffset()) {
      StoreWrites.atomic(engine, new Mutation.Trim(blocks.id(), blocks.endOffset()));
    }
  }

  /** Frees the space of the messages that trims have made unreadable. Blocks on storage I/O. */
  public void deleteTrimmed(BooleanSupplier cancelled) {
    TrimRow.scan(tables(), Bytes.EMPTY).stream()
        .map(TrimRow::queue)
        .distinct()
        .forEach(queue -> modify(queue, cancelled, BlockWriter::deleteTrimmed));
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    for (Mutation mutation : batch.mutations()) {
      if (mutation instanceof Mutation.Trim) {
        return writeWithTrims(batch);
      }
    }
    return engine.write(batch);
  }

  /** Writes a batch, and adds a {@link TrimRow} for each trim of a queue that has blocks. */
  private CompletionStage<WriteReceipt> writeWithTrims(WriteBatch batch) {
    // The registry's lock orders this write with the registration of a queue: either the trim gets
    // its row, or the trim is submitted before the queue's first block is written.
    synchronized (registry) {
      List<TrimRow> trims = new ArrayList<>();
      for (Mutation mutation : batch.mutations()) {
        if (mutation instanceof Mutation.Trim trim && registry.find(trim.queue()) != null) {
          trims.add(new TrimRow(trim.queue(), trim.newMinOffset()));
        }
      }
      return writeWithRows(
          batch, trims.stream().map(TrimRow::put).toList(), () -> trims.forEach(registry::publish));
    }
  }

  @Override
  public MessageLog log() {
    return new BlockLog(engine.log(), registry, reader);
  }

  @Override
  public MessageIndex index() {
    return new BlockMessageIndex(engine, registry, reader);
  }
}
