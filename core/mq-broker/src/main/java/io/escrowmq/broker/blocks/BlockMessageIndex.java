package io.escrowmq.broker.blocks;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageIndex;
import io.escrowmq.spi.storage.Storage;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Continues the engine's search by key in the blocks. The search reads the headers of all blocks in
 * the query's time range, and the blocks whose headers have the key's hash. Thread-safe.
 */
record BlockMessageIndex(Storage engine, BlockQueueRegistry registry, BlockReader reader)
    implements MessageIndex {

  /**
   * The sort key of a search result. Results are in descending order, and a continuation token
   * encodes the key of the last result returned.
   */
  private record ResultCursor(long timeMs, long position) implements Comparable<ResultCursor> {

    static final ResultCursor START = new ResultCursor(Long.MAX_VALUE, Long.MAX_VALUE);

    /** The prefix that distinguishes the continuation tokens of this index from the engine's. */
    static final Bytes PREFIX = Bytes.utf8("blocks:");

    static Optional<ResultCursor> decode(Bytes continuation) {
      if (!continuation.startsWith(PREFIX) || continuation.size() != START.encode().size()) {
        return Optional.empty();
      }
      ByteReader in = new ByteReader(continuation.toArray(), PREFIX.size(), continuation.size());
      return Optional.of(new ResultCursor(in.int64(), in.int64()));
    }

    Bytes encode() {
      return Bytes.wrap(
          new ByteWriter().raw(PREFIX.toArray()).int64(timeMs).int64(position).toArray());
    }

    @Override
    public int compareTo(ResultCursor other) {
      return timeMs != other.timeMs
          ? Long.compare(timeMs, other.timeMs)
          : Long.compare(position, other.position);
    }
  }

  @Override
  public Answer find(Query query) {
    if (query.continuesInArchive()) {
      return engine.archive().find(query);
    }
    Optional<ResultCursor> cursor = query.continuation().flatMap(ResultCursor::decode);
    if (cursor.isPresent()) {
      return continueInBlocks(query, List.of(), cursor.get());
    }
    Answer ofEngine = engine.index().find(query);
    return ofEngine.continuation().isPresent()
        ? ofEngine
        : continueInBlocks(query, ofEngine.messages(), ResultCursor.START);
  }

  @Override
  public Set<String> candidateTopics(Set<String> topics, Field field, String value) {
    Set<String> candidates = new HashSet<>(engine.index().candidateTopics(topics, field, value));
    registry
        .all()
        .filter(BlockQueue::hasOffsets)
        .map(queue -> queue.id().topic())
        .filter(topics::contains)
        .forEach(candidates::add);
    return candidates;
  }

  private Answer continueInBlocks(Query query, List<Message> ofEngine, ResultCursor after) {
    int room = query.limit() - ofEngine.size();
    NavigableMap<ResultCursor, Message> newest = new TreeMap<>();
    Consumer<Message> collector =
        message -> {
          ResultCursor place = new ResultCursor(message.storeTimeMs(), message.position());
          if (place.compareTo(after) < 0
              && ofEngine.stream().noneMatch(it -> isSame(it, message))) {
            newest.put(place, message.copy());
          }
          if (newest.size() > room + 1) {
            newest.pollFirstEntry();
          }
        };
    registry
        .all()
        .filter(queue -> queue.id().topic().equals(query.topic()) && queue.hasOffsets())
        .forEach(queue -> search(queue, query, collector));
    Optional<Bytes> continuation = Optional.empty();
    if (newest.size() > room) {
      newest.pollFirstEntry();
      continuation = Optional.of((newest.isEmpty() ? after : newest.firstKey()).encode());
    }
    return new Answer(
        Stream.concat(ofEngine.stream(), newest.descendingMap().values().stream()).toList(),
        continuation);
  }

  private static boolean isSame(Message first, Message second) {
    return first.queue() == second.queue() && first.queueOffset() == second.queueOffset();
  }

  private void search(BlockQueue queue, Query query, Consumer<Message> collector) {
    int hash = BlockHeader.hashOf(query.value());
    long firstInEngine = engine.log().offsetAt(queue.id(), query.fromMs());
    long to = engine.log().bounds(queue.id()).min();
    if (firstInEngine > to) {
      return;
    }
    long from = reader.offsetAt(queue, query.fromMs());
    reader.visitHeaders(
        queue,
        from,
        header -> {
          if (header.hasKeyHash(it -> it == hash)) {
            // Compaction may have replaced the block, so the messages are read by offset.
            long offset = Math.max(from, header.firstOffset());
            while (offset <= header.lastOffset()) {
              List<Message> block = reader.messagesFrom(queue, offset);
              block.stream()
                  .filter(it -> it.queueOffset() < to && it.storeTimeMs() <= query.toMs())
                  .filter(query::matches)
                  .forEach(collector);
              offset = block.isEmpty() ? Long.MAX_VALUE : block.getLast().queueOffset() + 1;
            }
          }
          return header.lastTimeMs() <= query.toMs();
        });
  }
}
