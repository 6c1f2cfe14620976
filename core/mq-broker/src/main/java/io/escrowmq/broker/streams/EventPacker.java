package io.escrowmq.broker.streams;

import io.escrowmq.broker.messages.PropertyScan;
import io.escrowmq.spi.protocol.messages.MessageOrigin;
import io.escrowmq.spi.protocol.messages.PropertyNames;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.MessageLog;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.batch.EntryCursor;
import io.escrowmq.spi.storage.batch.RecordBatch;
import io.escrowmq.stream.coordinator.PackedEvents;
import io.escrowmq.stream.coordinator.ReadEvents;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * Reads one queue from a cursor's offset on, and encodes the messages as events for a stream
 * application. The entries of a record batch are encoded without building a message for each. An
 * instance serves one cursor of one request.
 */
final class EventPacker {
  /** The size of a typical event in a response, excluding its body. */
  private static final int EVENT_BYTES = 32;

  /**
   * The number of messages per read, small enough that they are still in the CPU cache when they
   * are encoded.
   */
  private static final int READ_BATCH_SIZE = 1_024;

  /**
   * A message that was stored less than this long after it was sent is assumed not to have been
   * held for a delay or a transaction, so its properties are not examined.
   */
  private static final long MIN_HOLD_MS = 500;

  private final QueueId queue;
  private final ReadEvents.Cursor cursor;
  private final ReadLimits limits;
  private final boolean withProperties;
  private final boolean retries;
  private final List<PackedEvents> parts = new ArrayList<>();
  private final List<ReadEvents.Gap> gaps = new ArrayList<>();
  private Set<Long> omitted = Set.of();
  private boolean blocked;
  private long skippedOffsets;
  private int count;
  private int storedBytes;

  /**
   * The first records of a read, up to the one at which the queue stops.
   *
   * @param omitted the offsets of the messages that must not count
   */
  record Selection(List<Message> records, Set<Long> omitted) {
    static Selection all(List<Message> records) {
      return new Selection(records, Set.of());
    }
  }

  EventPacker(QueueId queue, ReadEvents.Cursor cursor, ReadLimits limits, boolean withProperties) {
    this.queue = queue;
    this.cursor = cursor;
    this.limits = limits;
    this.withProperties = withProperties;
    this.retries = MessageOrigin.isRetry(queue.topic());
  }

  /** Returns the events from the cursor on. The first record is read regardless of its size. */
  PackedEvents read(MessageLog log, Function<List<Message>, Selection> selector) {
    long end = log.bounds(queue).max();
    boolean more = true;
    while (more && hasRoom() && nextOffset() < end) {
      ReadLimits some =
          new ReadLimits(
              Math.min(READ_BATCH_SIZE, limits.maxMessages() - count),
              limits.maxBytes() - storedBytes);
      try (MessageBatch batch = log.readRecordBatches(queue, nextOffset(), some)) {
        Selection selection = selector.apply(batch.messages());
        List<Message> records = selection.records();
        omitted = selection.omitted();
        blocked = records.size() < batch.messages().size();
        more = !records.isEmpty() && add(records) && !blocked;
      }
    }
    return events();
  }

  /** Whether the selector has withheld a message. */
  boolean isBlocked() {
    return blocked;
  }

  PackedEvents events() {
    return PackedEvents.join(parts);
  }

  /** Returns the stored size of the events that were read, without compression. */
  int storedBytes() {
    return storedBytes;
  }

  List<ReadEvents.Gap> gaps() {
    return gaps;
  }

  long nextOffset() {
    return cursor.from() + count + skippedOffsets;
  }

  private void recordGapBefore(Message record) {
    long length = record.queueOffset() - nextOffset();
    if (length > 0) {
      gaps.add(new ReadEvents.Gap(count, length));
      skippedOffsets += length;
    }
  }

  private boolean hasRoom() {
    return count < limits.maxMessages() && storedBytes < limits.maxBytes();
  }

  /** Adds the next records of the queue. Returns false if a record did not fit. */
  boolean add(List<Message> records) {
    List<Message> singles = new ArrayList<>();
    boolean fits = true;
    for (int i = 0; i < records.size(); i++) {
      Message record = records.get(i);
      fits = count == 0 || (hasRoom() && record.size() <= limits.maxBytes() - storedBytes);
      if (!fits) {
        break;
      }
      recordGapBefore(record);
      if (record.isRecordBatch()) {
        pack(singles);
        singles.clear();
        add(RecordBatch.verified(record));
      } else {
        singles.add(record);
        count++;
        storedBytes += record.size();
      }
    }
    pack(singles);
    return fits;
  }

  private void add(RecordBatch batch) {
    Message envelope = batch.envelope();
    int from = Math.toIntExact(nextOffset() - envelope.queueOffset());
    int to = Math.min(batch.count(), from + limits.maxMessages() - count);
    if (withProperties || retries) {
      List<Message> messages = batch.unpack(from, to, limits.maxBytes() - storedBytes);
      pack(messages);
      count += messages.size();
      // Fewer messages than requested mean that the rest of the batch did not fit, so the byte
      // limit counts as reached.
      storedBytes +=
          messages.size() < to - from
              ? limits.maxBytes() - storedBytes
              : messages.stream().mapToInt(Message::size).sum();
    } else {
      PackedEvents events = pack(batch, from, to);
      parts.add(events);
      count += events.count();
      storedBytes += events.sizeBytes();
    }
  }

  private static PackedEvents pack(RecordBatch batch, int from, int to) {
    Message envelope = batch.envelope();
    long storedMs = envelope.storeTimeMs();
    int systemFlag = envelope.systemFlag();
    ByteBuffer bodies = batch.bodies();
    PackedEvents.Packer packer =
        new PackedEvents.Packer(to - from, bodies.remaining() + EVENT_BYTES * (to - from));
    String key = "";
    String properties = "";
    int bodyAt = 0;
    for (EntryCursor entry = batch.entries(); entry.next() && entry.index() < to; ) {
      if (entry.index() == from || (entry.index() > from && !entry.repeatsProperties())) {
        properties = entry.propertiesText();
        key = MessageProperties.find(properties, PropertyNames.ORDERING_KEY).orElse("");
      }
      if (entry.index() >= from) {
        byte[] body = new byte[entry.bodyLength()];
        bodies.get(bodyAt, body);
        long timeMs = sendTimeMs(entry.bornTimeMs(), storedMs, properties);
        packer.add(new ReadEvents.Event(timeMs, storedMs, systemFlag, key, "", body));
      }
      bodyAt += entry.bodyLength();
    }
    return packer.pack();
  }

  /**
   * Returns the default event time of an entry of a record batch. An entry is never delayed or
   * transactional itself, but may be a forwarded copy of such a message, and then gets its store
   * time.
   */
  private static long sendTimeMs(long bornMs, long storedMs, String properties) {
    boolean held =
        storedMs - bornMs >= MIN_HOLD_MS
            && MessageProperties.find(properties, MessageProperties.REAL_TOPIC).isPresent();
    return held ? storedMs : bornMs;
  }

  private void pack(List<Message> messages) {
    if (messages.isEmpty()) {
      return;
    }
    int bodyBytes = messages.stream().mapToInt(Message::bodyLength).sum();
    PackedEvents.Packer packer =
        new PackedEvents.Packer(messages.size(), bodyBytes + EVENT_BYTES * messages.size());
    for (Message message : messages) {
      if (!omitted.isEmpty() && omitted.contains(message.queueOffset())) {
        packer.add(ReadEvents.Event.omitted(message.storeTimeMs()));
        continue;
      }
      byte[] body = new byte[message.bodyLength()];
      message.body().get(body);
      packer.add(
          new ReadEvents.Event(
              cursor.handedOver() ? message.bornTimeMs() : sendTimeMs(message),
              message.storeTimeMs(),
              message.systemFlag(),
              cursor.handedOver() ? "" : message.property(PropertyNames.ORDERING_KEY).orElse(""),
              retries ? StreamDeadLetters.routeOf(message) : "",
              body,
              0,
              withProperties ? message.propertiesText() : ""));
    }
    parts.add(packer.pack());
  }

  /**
   * Returns the default event time, which is normally the time of the send. A delayed or
   * transactional message gets its store time instead, because it would otherwise be a late event.
   */
  private static long sendTimeMs(Message message) {
    if (message.storeTimeMs() - message.bornTimeMs() < MIN_HOLD_MS) {
      return message.bornTimeMs();
    }
    PropertyScan scan = new PropertyScan(message.propertiesText());
    boolean held =
        scan.wasDelayed()
            || (message.systemFlag() & MessageFormat.FLAG_TRANSACTION_MASK) != 0
            || message.property(MessageProperties.REAL_TOPIC).isPresent();
    return held && !MessageOrigin.isRetry(message.topic())
        ? message.storeTimeMs()
        : message.bornTimeMs();
  }
}
