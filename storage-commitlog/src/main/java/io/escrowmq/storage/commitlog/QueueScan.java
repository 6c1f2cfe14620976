package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.batch.InvalidRecordBatchException;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.storage.commitlog.log.PinnedEnvelopes;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.IndexEntry;
import io.escrowmq.storage.commitlog.views.QueueState;
import io.escrowmq.storage.commitlog.views.QueuesView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * One read of consecutive messages of a queue. The read stops early at a message that retention has
 * deleted meanwhile. Blocks for I/O. Not thread-safe.
 */
final class QueueScan {

  private static final int MAX_ATTEMPTS = 3;

  /**
   * A read stops early, with the messages found so far, once the store has loaded this many bytes
   * from disk since the read began. If a queue's messages are far apart in the log, each one costs
   * a disk read, and the whole read could outlast the client's timeout.
   */
  private static final long MAX_COLD_BYTES = 8L << 20;

  private final QueuesView queuesView;
  private final RecordReader records;
  private final WriteAdmissionControl admission;
  private final QueueState queue;
  private final List<Message> messages = new ArrayList<>();
  private final long end;
  private long next;
  private long bytesLeft;

  /**
   * Prepares a read.
   *
   * @param from an offset within the queue's bounds
   * @param max the queue's next offset at the start of the read
   */
  QueueScan(CommitLogReader reader, QueueState queue, long from, long max, ReadLimits limits) {
    this.queuesView = reader.queuesView();
    this.records = reader.records();
    this.admission = reader.admission();
    this.queue = queue;
    this.next = from;
    this.end = Math.min(max, from + limits.maxMessages());
    this.bytesLeft = limits.maxBytes();
  }

  /** Returns the messages, with record batches unpacked. */
  List<Message> unpacked() {
    return read(this::addUnpacked);
  }

  /**
   * Returns the messages, with each record batch still packed in its envelope (the single stored
   * message that wraps the batch).
   */
  List<Message> asStored(PinnedEnvelopes source) {
    return read(entry -> addEnvelope(entry, source));
  }

  /**
   * Adds a record batch to the result, and returns whether the read may continue after the batch.
   */
  @FunctionalInterface
  private interface BatchStep {
    boolean add(IndexEntry entry);
  }

  private List<Message> read(BatchStep batches) {
    boolean more = true;
    long coldLimit = records.coldReads().loadedBytes() + MAX_COLD_BYTES;
    while (more && next < end) {
      List<IndexEntry> entries = queuesView.entries(queue, next, end);
      if (entries.isEmpty()) {
        if (isDeleted()) {
          break;
        }
        throw new StorageException.Corrupt(
            "the index of " + queue.id() + " has no entry for offset " + next);
      }
      int at = 0;
      while (more && at < entries.size()) {
        int singles = countSingles(entries, at);
        more =
            singles == 0
                ? batches.add(entries.get(at))
                : addSingles(entries.subList(at, at + singles));
        at += Math.max(1, singles);
      }
      more &= records.coldReads().loadedBytes() < coldLimit;
    }
    return messages;
  }

  private static int countSingles(List<IndexEntry> entries, int from) {
    int to = from;
    while (to < entries.size() && !entries.get(to).isBatched()) {
      to++;
    }
    return to - from;
  }

  private boolean addSingles(List<IndexEntry> entries) {
    int fitting = 0;
    for (IndexEntry entry : entries) {
      bytesLeft -= entry.body().size();
      fitting += bytesLeft >= 0 || (fitting == 0 && messages.isEmpty()) ? 1 : 0;
    }
    long[] positions = new long[fitting];
    byte[][] bytes = new byte[fitting][];
    for (int i = 0; i < fitting; i++) {
      BodyRef body = entries.get(i).body();
      positions[i] = body.position();
      bytes[i] = new byte[body.offset() + body.size()];
    }
    int read = fitting == 0 ? 0 : records.fill(positions, bytes);
    for (int i = 0; i < fitting; i++) {
      IndexEntry entry = entries.get(i);
      Optional<Message> message =
          i < read
              ? Optional.of(
                  stamped(
                      ByteBuffer.wrap(bytes[i]).slice(entry.body().offset(), entry.body().size()),
                      entry))
              : movedMessage(entry);
      if (message.isEmpty()) {
        return false;
      }
      messages.add(message.get());
      next++;
    }
    return fitting == entries.size();
  }

  private boolean addUnpacked(IndexEntry entry) {
    BodyRef body = entry.body();
    byte[] record = new byte[body.offset() + body.size()];
    if (records.fill(new long[] {body.position()}, new byte[][] {record}) == 0) {
      requireDeleted(entry);
      return false;
    }
    int from = entry.indexInBatch();
    int wanted = (int) Math.min(entry.offsetsLeft(), end - next);
    List<Message> entries =
        RecordBatch.of(Message.wrapRecordBatch(ByteBuffer.wrap(record, body.offset(), body.size())))
            .unpack(from, from + wanted, bytesLeft);
    for (Message message : entries) {
      bytesLeft -= message.size();
      if (bytesLeft < 0 && !messages.isEmpty()) {
        return false;
      }
      messages.add(message);
      next++;
    }
    return entries.size() == wanted;
  }

  private boolean addEnvelope(IndexEntry entry, PinnedEnvelopes source) {
    bytesLeft -= entry.body().size();
    if (bytesLeft < 0 && !messages.isEmpty()) {
      return false;
    }
    Optional<Message> envelope =
        source.envelope(entry.body().position(), entry.body().size(), messages.size());
    if (envelope.isEmpty()) {
      requireDeleted(entry);
      return false;
    }
    requireIndexed(envelope.get(), entry);
    messages.add(envelope.get());
    next += entry.offsetsLeft();
    return true;
  }

  /** Checks the envelope's offset, position, store time and entry count against the queue index. */
  private void requireIndexed(Message envelope, IndexEntry entry) {
    if (envelope.queueOffset() != next - entry.indexInBatch()
        || envelope.position() != entry.body().position()
        || envelope.storeTimeMs() != entry.storeTimeMs()
        || !hasEntries(envelope, entry.batchEntries())) {
      throw new StorageException.Corrupt(
          "the record batch at log position %s does not match the index of %s"
              .formatted(entry.body().position(), queue.id()));
    }
  }

  private static boolean hasEntries(Message envelope, int count) {
    try {
      return RecordBatch.messageCount(envelope) == count;
    } catch (InvalidRecordBatchException damagedHeader) {
      return false;
    }
  }

  private Message stamped(ByteBuffer record, IndexEntry entry) {
    Message.stamp(record, next, entry.position(), entry.storeTimeMs());
    return Message.wrap(record);
  }

  /**
   * Reads a message whose segment was deleted during this read. Retention may have copied the body
   * to a newer segment; the result is empty if the message has expired instead.
   */
  private Optional<Message> movedMessage(IndexEntry found) {
    IndexEntry entry = found;
    for (int i = 0; i < MAX_ATTEMPTS && !isDeleted(); i++) {
      // Look the queue up again: this scan's QueueState is stale if the cache has evicted it.
      entry = queuesView.find(queue.id()).flatMap(now -> queuesView.entry(now, next)).orElse(entry);
      BodyRef body = entry.body();
      Optional<ByteBuffer> bytes = records.message(body.position(), body.offset(), body.size());
      if (bytes.isPresent()) {
        return Optional.of(stamped(bytes.get(), entry));
      }
    }
    requireDeleted(entry);
    return Optional.empty();
  }

  private boolean isDeleted() {
    return queuesView.find(queue.id()).filter(now -> next < now.bounds().min()).isPresent();
  }

  private void requireDeleted(IndexEntry entry) {
    admission.checkOpen();
    if (!isDeleted()) {
      throw new StorageException.Corrupt(
          "the log has no data for offset %s of %s, which should be at log position %s"
              .formatted(next, queue.id(), entry.body().position()));
    }
  }
}
