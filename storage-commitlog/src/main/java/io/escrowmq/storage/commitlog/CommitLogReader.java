package io.escrowmq.storage.commitlog;

import io.escrowmq.spi.storage.AppendListener;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.engine.AppendListeners;
import io.escrowmq.storage.commitlog.log.RecordReader;
import io.escrowmq.storage.commitlog.views.BodyRef;
import io.escrowmq.storage.commitlog.views.IndexEntry;
import io.escrowmq.storage.commitlog.views.QueueState;
import io.escrowmq.storage.commitlog.views.QueuesView;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Reads visible messages. Thread-safe. Blocks for I/O, including page faults. */
record CommitLogReader(
    QueuesView queuesView,
    RecordReader records,
    AppendListeners listeners,
    WriteAdmissionControl admission)
    implements MessageLog {

  private static final int MAX_ATTEMPTS = 3;

  @Override
  public MessageBatch read(QueueId id, long fromOffset, ReadLimits limits) {
    admission.checkOpen();
    Optional<QueueState> queue = queuesView.find(id);
    if (queue.isEmpty()) {
      return MessageBatch.owned(List.of(), QueueBounds.EMPTY);
    }
    QueueBounds bounds = queue.get().bounds();
    List<Message> messages = new ArrayList<>();
    if (fromOffset >= bounds.min()) {
      collect(queue.get(), fromOffset, bounds.max(), limits, messages);
    }
    return MessageBatch.owned(messages, bounds);
  }

  @Override
  public QueueBounds bounds(QueueId id) {
    admission.checkOpen();
    return queuesView.find(id).map(QueueState::bounds).orElse(QueueBounds.EMPTY);
  }

  @Override
  public long offsetAt(QueueId id, long timeMs) {
    admission.checkOpen();
    return queuesView.find(id).map(queue -> queuesView.offsetAt(queue, timeMs)).orElse(0L);
  }

  @Override
  public Optional<Message> at(long position) {
    admission.checkOpen();
    Optional<RecordReader.MessageRecord> messageRecord = records.at(position);
    if (messageRecord.isEmpty()) {
      return Optional.empty();
    }
    return switch (messageRecord.get()) {
      case RecordReader.MessageRecord.Appended appended -> {
        Message message = appended.message();
        yield queuesView
            .find(message.queueId())
            .flatMap(queue -> visible(queue, message.queueOffset(), position));
      }
      case RecordReader.MessageRecord.Released released ->
          queuesView
              .find(released.queueUid())
              .flatMap(queue -> visible(queue, released.queueOffset(), position));
    };
  }

  @Override
  public List<QueueId> queues(Optional<QueueId> after, int limit) {
    admission.checkOpen();
    return queuesView.names(after, limit);
  }

  @Override
  public Registration onAppend(AppendListener listener) {
    return listeners.add(listener);
  }

  private Optional<Message> visible(QueueState queue, long offset, long position) {
    QueueBounds bounds = queue.bounds();
    if (offset < bounds.min() || offset >= bounds.max()) {
      return Optional.empty();
    }
    return queuesView
        .entry(queue, offset)
        .filter(entry -> entry.position() == position)
        .flatMap(entry -> message(queue, offset, entry));
  }

  private void collect(
      QueueState queue, long from, long max, ReadLimits limits, List<Message> messages) {
    long end = Math.min(max, from + limits.maxMessages());
    long bytes = 0;
    boolean more = true;
    while (more && from + messages.size() < end) {
      long offset = from + messages.size();
      List<IndexEntry> entries = queuesView.entries(queue, offset, end);
      if (entries.isEmpty()) {
        throw new StorageException.Corrupt(
            "the index of " + queue.id() + " has no entry for offset " + offset);
      }
      int fitting = 0;
      for (IndexEntry entry : entries) {
        bytes += entry.body().size();
        fitting += bytes <= limits.maxBytes() || offset + fitting == from ? 1 : 0;
      }
      add(queue, offset, entries.subList(0, fitting), messages);
      more = from + messages.size() == offset + entries.size();
    }
  }

  /**
   * Adds the messages from the offset on, and stops at a message that retention has deleted
   * meanwhile.
   */
  private void add(QueueState queue, long offset, List<IndexEntry> entries, List<Message> to) {
    long[] positions = new long[entries.size()];
    byte[][] bytes = new byte[entries.size()][];
    for (int i = 0; i < positions.length; i++) {
      BodyRef body = entries.get(i).body();
      positions[i] = body.position();
      bytes[i] = new byte[body.offset() + body.size()];
    }
    int read = records.fill(positions, bytes);
    for (int i = 0; i < read; i++) {
      BodyRef body = entries.get(i).body();
      ByteBuffer record = ByteBuffer.wrap(bytes[i]).slice(body.offset(), body.size());
      to.add(stamped(record, offset + i, entries.get(i)));
    }
    for (int i = read; i < positions.length; i++) {
      Optional<Message> moved = message(queue, offset + i, entries.get(i));
      if (moved.isEmpty()) {
        return;
      }
      to.add(moved.get());
    }
  }

  private static Message stamped(ByteBuffer record, long offset, IndexEntry entry) {
    Message.stamp(record, offset, entry.position(), entry.storeTimeMs());
    return Message.wrap(record);
  }

  /** Returns the stamped message, or empty if retention has deleted it meanwhile. */
  private Optional<Message> message(QueueState queue, long offset, IndexEntry found) {
    IndexEntry entry = found;
    for (int i = 0; i < MAX_ATTEMPTS; i++) {
      Optional<ByteBuffer> bytes =
          records.message(entry.body().position(), entry.body().offset(), entry.body().size());
      if (bytes.isPresent()) {
        return Optional.of(stamped(bytes.get(), offset, entry));
      }
      if (offset < bounds(queue.id()).min()) {
        return Optional.empty();
      }
      // Looks the queue up again, because its cached state may have been evicted.
      entry =
          queuesView.find(queue.id()).flatMap(now -> queuesView.entry(now, offset)).orElse(entry);
    }
    admission.checkOpen();
    throw new StorageException.Corrupt(
        "the log has no data for offset %s of %s, which should be at log position %s"
            .formatted(offset, queue.id(), entry.body().position()));
  }
}
