package io.escrowmq.links.protocol;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The messages that one request copies from one site to another.
 *
 * @param hasMore whether the source had more messages than fit into the batch
 * @param compacted for each queue, the number of offsets at which compaction may have removed a
 *     tombstone before it was copied
 * @param repeats the records that an outbox may have sent before
 */
public record LinkBatch(
    List<QueuePart> parts, boolean hasMore, Map<QueueId, Long> compacted, List<Repeat> repeats) {

  public static final LinkBatch EMPTY = new LinkBatch(List.of(), false);

  /**
   * A possible copy of an earlier message.
   *
   * @param certain whether the source has the earlier message, and the link copies that message
   */
  public record Repeat(QueueId queue, long offset, boolean certain) {

    void write(ByteWriter out) {
      LinkCodec.write(queue, out).number(offset).flag(certain);
    }

    static Repeat read(ByteReader in) {
      return new Repeat(LinkCodec.queue(in), LinkCodec.offset(in), in.flag());
    }
  }

  /**
   * An offset range of one queue. Offsets without a record were filtered out or compacted.
   *
   * @param from the first offset, which must equal the receiver's position
   * @param next the position after the range
   * @param missed the number of offsets at the start of the range that retention has deleted
   * @param last the last message in the range, even if that message was filtered out
   * @param records single messages and record batch envelopes, with their offsets at the source
   * @param failure why the message at {@code next} cannot be transferred; otherwise empty
   */
  public record QueuePart(
      QueueId source,
      long from,
      long next,
      long missed,
      MessageFingerprint last,
      List<Message> records,
      String failure) {

    public QueuePart {
      long free = from + missed;
      require(missed <= next - from, "the range of a queue ends before its start");
      for (Message record : records) {
        require(
            record.queueOffset() >= free && record.queueOffset() < next,
            "an offset is out of order");
        free = record.queueOffset() + RecordBatch.messageCount(record);
      }
      require(free <= next, "a record batch exceeds the range of its queue");
    }

    /** Returns the same range without some records. */
    public QueuePart without(Predicate<Message> omitted) {
      List<Message> kept = records.stream().filter(omitted.negate()).toList();
      return new QueuePart(source, from, next, missed, last, kept, failure);
    }

    void write(ByteWriter out) {
      last.write(LinkCodec.write(source, out).number(from).number(next).number(missed));
      out.list(records, LinkBatch::writeRecord).text(failure);
    }

    static QueuePart read(ByteReader in) {
      return new QueuePart(
          LinkCodec.queue(in),
          LinkCodec.offset(in),
          LinkCodec.offset(in),
          LinkCodec.offset(in),
          MessageFingerprint.read(in),
          LinkCodec.list(in, LinkLimits.MAX_BATCH_MESSAGES, LinkBatch::readRecord),
          LinkCodec.text(in));
    }
  }

  public LinkBatch {
    Set<QueueId> queues = new HashSet<>();
    long messages = 0;
    for (QueuePart part : parts) {
      require(queues.add(part.source()), "a queue occurs twice");
      for (Message record : part.records()) {
        messages += RecordBatch.messageCount(record);
      }
    }
    require(messages <= LinkLimits.MAX_BATCH_MESSAGES, "there are too many messages");
  }

  public LinkBatch(List<QueuePart> parts, boolean hasMore) {
    this(parts, hasMore, Map.of());
  }

  public LinkBatch(List<QueuePart> parts, boolean hasMore, Map<QueueId, Long> compacted) {
    this(parts, hasMore, compacted, List.of());
  }

  public void write(ByteWriter out) {
    out.list(parts, QueuePart::write).flag(hasMore);
    if (!compacted.isEmpty() || !repeats.isEmpty()) {
      out.list(
          compacted.entrySet(), (it, to) -> LinkCodec.write(it.getKey(), to).number(it.getValue()));
    }
    if (!repeats.isEmpty()) {
      out.list(repeats, Repeat::write);
    }
  }

  /** Reads a batch, and verifies its offsets and checksums. */
  public static LinkBatch read(ByteReader in) {
    return new LinkBatch(
        LinkCodec.list(in, LinkLimits.MAX_BATCH_QUEUES, QueuePart::read),
        in.flag(),
        LinkCodec.readOptional(in, LinkCodec::queue, LinkCodec::offset),
        in.hasMore() ? LinkCodec.list(in, LinkLimits.MAX_BATCH_MESSAGES, Repeat::read) : List.of());
  }

  private static void writeRecord(Message record, ByteWriter out) {
    byte[] bytes = new byte[record.size()];
    record.bytes().get(bytes);
    out.flag(record.isRecordBatch()).bytes(bytes);
  }

  private static Message readRecord(ByteReader in) {
    boolean envelope = in.flag();
    ByteBuffer bytes = ByteBuffer.wrap(in.bytes());
    Message record = envelope ? Message.wrapRecordBatch(bytes) : Message.wrap(bytes);
    require(record.bodyCrc() == Message.crcOf(record.body()), "a body has a wrong checksum");
    return envelope ? RecordBatch.of(record).envelope() : record;
  }

  private static void require(boolean condition, String violation) {
    if (!condition) {
      throw new IllegalArgumentException("invalid link batch: " + violation);
    }
  }
}
