package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.IgniteTable.MQ_MESSAGE;

import io.escrowmq.database.store.CachingLog;
import io.escrowmq.database.store.rows.QueueHead;
import io.escrowmq.database.store.writing.ReceiptDispatcher;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageHealth;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import org.apache.ignite.table.Tuple;

/** Reads visible messages. Offsets have no gaps, so queues are read by primary key, without SQL. */
final class IgniteLog extends CachingLog {

  private static final int MAX_PAGE_ROWS = 256;
  private static final int MAX_READ_BYTES = 32 << 20;

  private final StoreReader reader;
  private final StoreCaches caches;

  IgniteLog(
      StoreReader reader,
      StoreCaches caches,
      ReceiptDispatcher receipts,
      Supplier<StorageHealth> health) {
    super(caches.heads(), caches.tail(), receipts, health);
    this.reader = reader;
    this.caches = caches;
  }

  @Override
  protected void checkOpen() {
    reader.checkOpen();
  }

  @Override
  protected List<Message> readStored(QueueId queue, QueueHead head, long from, ReadLimits limits) {
    long end = Math.min(head.next(), from + limits.maxMessages());
    long room = Math.min(limits.maxBytes(), MAX_READ_BYTES);
    List<Message> messages = new ArrayList<>();
    for (long first = from;
        first < end && first == from + messages.size();
        first += MAX_PAGE_ROWS) {
      for (Tuple row :
          reader.getAll(
              MQ_MESSAGE, keys(reader, head.id(), first, Math.min(end, first + MAX_PAGE_ROWS)))) {
        room -= row.intValue("size_bytes");
        if (row.longValue("queue_offset") != from + messages.size()
            || (room < 0 && !messages.isEmpty())) {
          return messages;
        }
        MessageColumns.readVisible(reader, row, queue).ifPresent(messages::add);
      }
    }
    return messages;
  }

  /** Returns the primary keys of a queue's messages from one offset up to another, exclusive. */
  static List<Tuple> keys(StoreReader reader, int queueId, long from, long end) {
    return LongStream.range(from, end)
        .mapToObj(offset -> MQ_MESSAGE.key(reader.store(), queueId, offset))
        .toList();
  }

  @Override
  public long offsetAt(QueueId queue, long timeMs) {
    checkOpen();
    QueueHead head = caches.heads().find(queue);
    // A message that was deleted during the search counts as older than the requested time.
    return head == null
        ? 0
        : firstNotOlder(
            head,
            offset ->
                reader
                    .get(MQ_MESSAGE, head.id(), offset)
                    .map(row -> row.longValue("store_ms") < timeMs)
                    .orElse(true));
  }

  @Override
  public Optional<Message> at(long position) {
    return caches
        .positions()
        .find(reader, position)
        .flatMap(row -> MessageColumns.readVisible(reader, row, caches.queueOf(reader, row)))
        .filter(message -> !caches.heads().isTrimmed(message));
  }
}
