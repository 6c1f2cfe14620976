package io.escrowmq.broker.blocks;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.engine.TieredLog;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Reads a queue from the engine and, below the engine's minimum offset, from the blocks. Every
 * method reads the engine first. Blocks are published before the engine deletes its copies, so this
 * order cannot miss a message that moves into a block between the two reads. The engine's minimum
 * offset decreases only when an archive has uploaded the blocks; a read that sees such a decrease
 * is repeated. Thread-safe.
 */
record BlockLog(MessageLog local, BlockQueueRegistry registry, BlockReader reader)
    implements TieredLog {

  @Override
  public MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits) {
    return withBlocks(local.read(queue, fromOffset, limits), queue, fromOffset, limits);
  }

  @Override
  public MessageBatch readRecordBatches(QueueId queue, long fromOffset, ReadLimits limits) {
    return withBlocks(
        local.readRecordBatches(queue, fromOffset, limits), queue, fromOffset, limits);
  }

  private MessageBatch withBlocks(
      MessageBatch ofEngine, QueueId queue, long fromOffset, ReadLimits limits) {
    BlockQueue blocks = registry.find(queue);
    if (blocks == null) {
      return ofEngine;
    }
    // After an empty read, the minimum offset is fetched again. A read that raced with the engine's
    // retention is empty, and reports the bounds from before the deletion.
    long engineMin =
        ofEngine.messages().isEmpty() ? local.bounds(queue).min() : ofEngine.bounds().min();
    if (engineMin < ofEngine.bounds().min()) {
      ofEngine.close();
      return read(queue, fromOffset, limits);
    }
    QueueBounds bounds =
        blocks.extend(new QueueBounds(engineMin, Math.max(engineMin, ofEngine.bounds().max())));
    if (!ofEngine.messages().isEmpty() || fromOffset < bounds.min() || fromOffset >= engineMin) {
      return new LocalBatch(ofEngine, bounds);
    }
    ofEngine.close();
    List<Message> messages = readBlocks(blocks, fromOffset, engineMin, limits);
    if (local.bounds(queue).min() < engineMin) {
      return read(queue, fromOffset, limits);
    }
    return messages.isEmpty()
        ? read(queue, engineMin, limits)
        : MessageBatch.owned(messages, bounds);
  }

  private List<Message> readBlocks(BlockQueue queue, long from, long to, ReadLimits limits) {
    List<Message> messages = new ArrayList<>();
    long bytes = 0;
    List<Message> block = reader.messagesFrom(queue, from);
    while (!block.isEmpty()) {
      for (Message message : block) {
        bytes += message.size();
        if (message.queueOffset() >= to || (bytes > limits.maxBytes() && !messages.isEmpty())) {
          return messages;
        }
        messages.add(message);
        if (messages.size() == limits.maxMessages()) {
          return messages;
        }
      }
      block = reader.messagesFrom(queue, block.getLast().queueOffset() + 1);
    }
    return messages;
  }

  @Override
  public QueueBounds bounds(QueueId queue) {
    QueueBounds ofEngine = local.bounds(queue);
    BlockQueue blocks = registry.find(queue);
    if (blocks == null) {
      return ofEngine;
    }
    return local.bounds(queue).min() < ofEngine.min() ? bounds(queue) : blocks.extend(ofEngine);
  }

  /**
   * In a compacted queue, the result can be an offset without a message, in the gap before the
   * first message stored at or after {@code timeMs}.
   */
  @Override
  public long offsetAt(QueueId queue, long timeMs) {
    long offset = local.offsetAt(queue, timeMs);
    long engineMin = registry.find(queue) == null ? 0 : local.bounds(queue).min();
    BlockQueue blocks = registry.find(queue);
    if (blocks == null || !blocks.hasOffsets()) {
      return offset;
    }
    if (offset <= engineMin) {
      return reader.offsetAt(blocks, timeMs);
    }
    if (offset > blocks.endOffset()) {
      return offset;
    }
    // The blocks are searched too, and may have an earlier result, because the engine treats
    // messages that it is currently deleting as older than the requested time.
    List<Message> newer = reader.messagesFrom(blocks, reader.offsetAt(blocks, timeMs));
    return newer.isEmpty() ? offset : Math.min(offset, newer.getFirst().queueOffset());
  }

  @Override
  public Optional<Message> at(long position) {
    return registry
        .ofPosition(position)
        .flatMap(queue -> reader.messagesFrom(queue, queue.offsetOf(position)).stream().findFirst())
        .filter(message -> message.position() == position)
        .map(Message::copy)
        .or(() -> local.at(position));
  }
}
