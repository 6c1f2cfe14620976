package io.escrowmq.broker.blocks;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Escrow;
import io.escrowmq.spi.storage.Maintenance;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageHealth;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/**
 * Changes the blocks of one queue. Each batch replaces adjacent blocks and the queue's summary
 * atomically, so the queue is consistent after a crash at any point. Valid only within {@link
 * BlockStorage#modify}; not thread-safe; waits for the store.
 */
public final class BlockWriter {

  /**
   * The target size of one write. The size is small, so that concurrent sends do not wait long
   * behind the write.
   */
  private static final int BATCH_BYTES = 512 * 1024;

  private static final int MAX_REPLACED_BLOCKS = 128;
  private static final int MAX_READ_MESSAGES = 1024;
  private static final Duration OVERLOAD_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration OVERLOAD_BACKOFF = Duration.ofMillis(10);

  /**
   * The disk usage at which a full store accepts no more blocks. The remaining space is reserved
   * for transaction decisions and consumer offsets.
   */
  private static final int MAX_DISK_PERCENT = 97;

  private final Storage engine;
  private final BlockQueueRegistry registry;
  private final BlockReader reader;
  private final BooleanSupplier cancelled;
  private final List<BlockHeader> replaced = new ArrayList<>();
  private final List<Message> pending = new ArrayList<>();
  private long pendingBytes;
  private BlockQueue queue;
  private long rowVersion;

  BlockWriter(
      Storage engine,
      BlockQueueRegistry registry,
      BlockReader reader,
      QueueId id,
      BooleanSupplier cancelled) {
    this.engine = engine;
    this.registry = registry;
    this.reader = reader;
    this.cancelled = cancelled;
    this.queue = registry.register(id);
    // The queue's summary is reloaded from the store, because the registry may be out of date after
    // a write with an unknown outcome.
    load();
    if (rowVersion == Mutation.Require.ABSENT) {
      // Write the queue's first summary row. Writes complete in order, so this write also waits for
      // any trim that was submitted before the queue was registered.
      write(List.of());
    }
  }

  /**
   * Copies the engine's messages from the end of the blocks into new blocks, up to {@code toOffset}
   * or the end of the queue.
   *
   * @param toOffset exclusive
   * @param kept false for a message that is left out
   * @return the end offset of the blocks
   */
  public long append(long toOffset, Predicate<Message> kept) {
    long engineMin = engine.log().bounds(queue.id()).min();
    long offset = Math.max(queue.endOffset(), engineMin);
    if (offset >= toOffset) {
      return offset;
    }
    if (queue.hasOffsets()) {
      reader
          .headerFrom(queue, queue.endOffset() - 1)
          .filter(BlockHeader::isSmall)
          .ifPresent(last -> replace(last, _ -> true));
    } else {
      queue = queue.trimmedTo(offset);
    }
    queue = queue.extendedTo(offset);
    boolean more = true;
    while (more) {
      more = appendPage(toOffset, kept) && queue.endOffset() < toOffset;
      if (!more || pendingBytes >= BATCH_BYTES) {
        flush();
      }
    }
    return queue.endOffset();
  }

  private boolean appendPage(long toOffset, Predicate<Message> kept) {
    checkNotCancelled();
    checkDiskSpace();
    int count = (int) Math.min(MAX_READ_MESSAGES, toOffset - queue.endOffset());
    try (MessageBatch page =
        engine.log().read(queue.id(), queue.endOffset(), new ReadLimits(count, BATCH_BYTES))) {
      page.messages().stream().filter(kept).map(Message::copy).forEach(this::add);
      queue = queue.extendedTo(queue.endOffset() + page.messages().size());
      return !page.messages().isEmpty();
    }
  }

  /**
   * Removes messages from the blocks that begin below an offset, oldest first, and merges small
   * blocks.
   *
   * @param affected false for a block of which every message is kept
   */
  public void rewrite(long toOffset, Predicate<BlockHeader> affected, Predicate<Message> kept) {
    reader.visitHeaders(
        queue,
        0,
        header -> {
          boolean inRange = header.firstOffset() < toOffset;
          boolean read = inRange && (header.isSmall() || affected.test(header));
          if (read) {
            replace(header, kept);
          }
          if (!read || pendingBytes >= BATCH_BYTES || isDeletionFull()) {
            flushIfSmaller();
          }
          return inRange;
        });
    flushIfSmaller();
  }

  /**
   * Deletes the engine's copies of the messages below {@code toOffset}, but not beyond the end of
   * the blocks. Writes {@code row} in the same batch.
   */
  public void trimEngine(long toOffset, Mutation row) {
    write(List.of(new Mutation.Trim(queue.id(), Math.min(toOffset, queue.endOffset())), row));
  }

  /** Writes a row, unless another writer has changed the queue's blocks. */
  public void put(Mutation row) {
    write(List.of(row));
  }

  /** Deletes the trimmed messages from the blocks, and then the rows of the trims. */
  void deleteTrimmed() {
    List<TrimRow> trims = TrimRow.scan(engine.tables(), BlockQueue.keyOf(queue.id()));
    trims.forEach(trim -> queue = queue.trimmedTo(trim.offset()));
    long start = queue.startOffset();
    reader.visitHeaders(
        queue,
        0,
        header -> {
          if (header.lastOffset() < start) {
            replaced.add(header);
          } else if (header.firstOffset() < start) {
            replace(header, message -> message.queueOffset() >= start);
          }
          if (isDeletionFull()) {
            flush();
          }
          return header.lastOffset() < start;
        });
    flush();
    StoreWrites.inChunks(
        engine,
        trims.stream()
            .<Mutation>map(trim -> new Mutation.Delete(TrimRow.TABLE, trim.key()))
            .toList());
  }

  private boolean isDeletionFull() {
    return replaced.size() >= MAX_REPLACED_BLOCKS
        || replaced.stream().mapToLong(BlockHeader::bytes).sum() >= Escrow.Sizes.MAX_BATCH_BYTES;
  }

  private void replace(BlockHeader block, Predicate<Message> kept) {
    checkNotCancelled();
    replaced.add(block);
    reader.messagesOf(queue, block).stream().filter(kept).map(Message::copy).forEach(this::add);
  }

  private void add(Message message) {
    pending.add(message);
    pendingBytes += message.size();
  }

  private void flushIfSmaller() {
    if (pending.size() < replaced.stream().mapToInt(BlockHeader::messages).sum()
        || pendingBlocks().size() < replaced.size()) {
      flush();
    } else {
      clear();
    }
  }

  private List<List<Message>> pendingBlocks() {
    List<List<Message>> blocks = new ArrayList<>();
    long bytes = BlockHeader.TARGET_BYTES;
    for (Message message : pending) {
      if (bytes >= BlockHeader.TARGET_BYTES) {
        blocks.add(new ArrayList<>());
        bytes = 0;
      }
      blocks.getLast().add(message);
      bytes += message.size();
    }
    return blocks;
  }

  private void flush() {
    List<Mutation> mutations = new ArrayList<>();
    for (BlockHeader block : replaced) {
      mutations.add(
          new Mutation.Delete(BlockHeader.TABLE, BlockHeader.keyOf(queue, block.lastOffset())));
      for (int part = 0; part < block.parts(); part++) {
        mutations.add(
            new Mutation.Delete(BlockCodec.TABLE, BlockCodec.keyOf(queue, block.id(), part)));
      }
      queue = queue.without(block);
    }
    for (List<Message> messages : pendingBlocks()) {
      List<Bytes> parts = BlockCodec.encode(messages);
      BlockHeader block = BlockHeader.of(queue.nextBlockId(), messages, parts.size());
      for (int part = 0; part < parts.size(); part++) {
        mutations.add(
            new Mutation.Put(
                BlockCodec.TABLE, BlockCodec.keyOf(queue, block.id(), part), parts.get(part)));
      }
      mutations.add(block.put(queue));
      queue = queue.with(block);
    }
    write(mutations);
    clear();
  }

  private void clear() {
    replaced.clear();
    pending.clear();
    pendingBytes = 0;
  }

  private void write(List<Mutation> mutations) {
    WriteBatch batch =
        WriteBatch.builder()
            .add(new Mutation.Require(BlockQueue.TABLE, BlockQueue.keyOf(queue.id()), rowVersion))
            .addAll(mutations)
            .add(queue.put())
            .build();
    if (!writeWithBackoff(batch).applied()) {
      throw StorageException.retriable(
          "a delayed write has changed the blocks of queue " + queue.id(),
          "No action is needed: the next retention pass continues.");
    }
    load();
  }

  /**
   * Writes a batch, and retries for a limited time while the store is overloaded. A failure to move
   * messages into blocks would stop the retention of all topics, just when producers fill the store
   * fastest.
   */
  private WriteReceipt writeWithBackoff(WriteBatch batch) {
    for (long retries = OVERLOAD_TIMEOUT.dividedBy(OVERLOAD_BACKOFF); ; retries--) {
      checkNotCancelled();
      try {
        return StoreWrites.atomic(engine, batch);
      } catch (BrokerException e) {
        if (retries == 0 || !(e.getCause() instanceof StorageException.Overloaded)) {
          throw e;
        }
        TimeSource.system().sleep(OVERLOAD_BACKOFF);
      }
    }
  }

  private void load() {
    engine
        .tables()
        .get(BlockQueue.TABLE, BlockQueue.keyOf(queue.id()))
        .ifPresent(row -> {
          rowVersion = row.version();
          queue = BlockQueue.decode(row).trimmedTo(queue.startOffset());
          registry.publish(queue);
        });
  }

  private void checkDiskSpace() {
    Maintenance store = engine.maintenance();
    if (store.health().state() == StorageHealth.State.FULL
        && store.usage().diskUsedPercent().orElse(0) >= MAX_DISK_PERCENT) {
      throw new StorageException.Full(
          "the disk has no room for more blocks of queue "
              + queue.id()
              + "; a shorter retention of its topic also frees space");
    }
  }

  private void checkNotCancelled() {
    if (cancelled.getAsBoolean()) {
      throw new CancellationException(
          "the change of the blocks of queue " + queue.id() + " was cancelled");
    }
  }
}
