package io.escrowmq.spi.storage.batch;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.zip.DataFormatException;
import java.util.zip.Inflater;
import org.jspecify.annotations.Nullable;

/**
 * The contents of a record batch. A record batch is stored and delivered as an <em>envelope</em>: a
 * {@link Message} whose body is the batch's payload, and whose other fields are shared by all
 * entries. Entry {@code i} has the envelope's queue offset and position plus {@code i}.
 *
 * <p>Only an engine with {@link Capability#RECORD_BATCHES} accepts envelopes; {@link #appends}
 * returns the mutations for any engine. Not thread-safe.
 */
public final class RecordBatch {

  /**
   * The maximum number of entries. Must not change, because the positions of stored messages depend
   * on it.
   */
  public static final int MAX_ENTRIES = 256;

  /** The maximum size of a payload in bytes, both as stored and after decompression. */
  public static final int MAX_PAYLOAD_BYTES = 64 * 1024;

  private static final HexFormat HEX = HexFormat.of().withUpperCase();

  private final Message envelope;
  private final ByteBuffer payload;
  private final int count;
  private final int tableBytes;
  private final int bodiesBytes;
  private @Nullable ByteBuffer bodies;

  private RecordBatch(Message envelope) {
    this.envelope = envelope;
    this.payload = envelope.body();
    require(payload.limit() >= PayloadLayout.TABLE, "the payload is shorter than its header");
    this.count = Short.toUnsignedInt(payload.getShort(PayloadLayout.COUNT));
    this.tableBytes = payload.getInt(PayloadLayout.TABLE_BYTES);
    this.bodiesBytes = payload.getInt(PayloadLayout.BODIES_BYTES);
  }

  /**
   * Checks the header of an envelope's payload. The entries are checked while they are read.
   *
   * @throws InvalidRecordBatchException if the message is no envelope, or the header is invalid
   */
  public static RecordBatch of(Message envelope) {
    require(envelope.isRecordBatch(), "the message is not the envelope of a record batch");
    RecordBatch batch = new RecordBatch(envelope);
    batch.checkHeader();
    batch.checkLengths();
    return batch;
  }

  /**
   * Like {@link #of}, for an envelope from {@link
   * io.escrowmq.spi.storage.MessageLog#readRecordBatches}, whose payload the engine need not
   * verify.
   *
   * @throws StorageException.Corrupt if the payload does not match its checksum
   */
  public static RecordBatch verified(Message envelope) {
    if (Message.crcOf(envelope.body()) != envelope.bodyCrc()) {
      throw new StorageException.Corrupt(
          "the record batch at log position %s does not match its checksum"
              .formatted(envelope.position()));
    }
    return of(envelope);
  }

  /**
   * Splits consecutive payloads into views of the same bytes.
   *
   * @throws InvalidRecordBatchException if a length is invalid, or there are no or too many
   *     payloads
   */
  public static List<ByteBuffer> split(ByteBuffer payloads, int maxPayloads) {
    List<ByteBuffer> parts = new ArrayList<>();
    int at = payloads.position();
    do {
      int left = payloads.limit() - at;
      int length = left < PayloadLayout.TABLE ? 0 : payloads.getInt(at);
      if (length < PayloadLayout.TABLE || length > Math.min(left, MAX_PAYLOAD_BYTES)) {
        throw new InvalidRecordBatchException(
            "payload %s has the length %s with %s bytes left; the allowed range is %s to %s"
                .formatted(parts.size(), length, left, PayloadLayout.TABLE, MAX_PAYLOAD_BYTES));
      }
      if (parts.size() == maxPayloads) {
        throw new InvalidRecordBatchException("there are more than " + maxPayloads + " payloads");
      }
      parts.add(payloads.slice(at, length));
      at += length;
    } while (at < payloads.limit());
    return parts;
  }

  /**
   * Returns the number of entries that the headers of consecutive payloads declare. Validates
   * nothing, and stops at the first malformed length.
   */
  public static long declaredEntries(ByteBuffer payloads) {
    long entries = 0;
    int at = payloads.position();
    while (payloads.limit() - at >= PayloadLayout.TABLE) {
      int length = payloads.getInt(at);
      if (length < PayloadLayout.TABLE || length > payloads.limit() - at) {
        break;
      }
      entries +=
          Math.min(MAX_ENTRIES, Short.toUnsignedInt(payloads.getShort(at + PayloadLayout.COUNT)));
      at += length;
    }
    return entries;
  }

  /** Returns the number of messages in a record: the entries of an envelope, or 1. */
  public static int messageCount(Message record) {
    return record.isRecordBatch() ? of(record).count() : 1;
  }

  public Message envelope() {
    return envelope;
  }

  /** Returns the number of entries. */
  public int count() {
    return count;
  }

  /** Returns whether the entries' ids are derived from the first id, instead of being stored. */
  public boolean hasSequentialIds() {
    return (attributes() & PayloadLayout.SEQUENTIAL_IDS) != 0;
  }

  /** Returns the id of an entry, if {@link #hasSequentialIds()}: 32 upper-case hex digits. */
  public String sequentialId(int index) {
    byte[] id = new byte[PayloadLayout.ID_BYTES];
    payload.get(PayloadLayout.FIRST_ID, id);
    id[id.length - 1] = (byte) (lastIdByte() + index);
    return HEX.formatHex(id);
  }

  /** Returns a cursor before the first entry. */
  public EntryCursor entries() {
    byte[] table = new byte[tableBytes];
    payload.get(PayloadLayout.TABLE, table);
    return new EntryCursor(this, table);
  }

  /**
   * Returns a read-only view of all bodies, uncompressed.
   *
   * @throws InvalidRecordBatchException if the bodies cannot be decompressed to their stated length
   */
  public ByteBuffer bodies() {
    if (bodies == null) {
      int at = PayloadLayout.TABLE + tableBytes;
      ByteBuffer stored = payload.slice(at, payload.limit() - at);
      bodies = isCompressed() ? inflate(stored) : stored;
    }
    return bodies.duplicate();
  }

  /** Returns the entries as ordinary messages, which own their bytes. */
  public List<Message> unpack() {
    return unpack(0, count, Long.MAX_VALUE);
  }

  /**
   * Returns consecutive entries as ordinary messages, which own their bytes.
   *
   * @param from the index of the first entry
   * @param to the index after the last entry
   * @param maxBytes the limit of the messages' total size, which only the first message may exceed
   */
  public List<Message> unpack(int from, int to, long maxBytes) {
    EntryUnpacker unpacker = new EntryUnpacker(this);
    List<Message> messages = new ArrayList<>(to - from);
    long bytes = 0;
    for (EntryCursor entry = entries(); entry.next() && entry.index() < to; ) {
      if (entry.index() >= from) {
        bytes += unpacker.sizeOf(entry);
        if (bytes > maxBytes && !messages.isEmpty()) {
          break;
        }
        messages.add(unpacker.unpack(entry));
      }
    }
    return messages;
  }

  /**
   * Returns the mutations that append the entries on an engine with these capabilities: one for the
   * envelope, or one for each entry.
   */
  public List<Mutation> appends(Set<Capability> capabilities) {
    QueueId queue = envelope.queueId();
    if (capabilities.contains(Capability.RECORD_BATCHES)) {
      return List.of(new Mutation.Append(queue, envelope));
    }
    return unpack().stream().<Mutation>map(it -> new Mutation.Append(queue, it)).toList();
  }

  int bodiesBytes() {
    return bodiesBytes;
  }

  int lastIdByte() {
    return Byte.toUnsignedInt(payload.get(PayloadLayout.TABLE - 1));
  }

  private int attributes() {
    return Byte.toUnsignedInt(payload.get(PayloadLayout.ATTRIBUTES));
  }

  private boolean isCompressed() {
    return (attributes() & PayloadLayout.ZLIB) != 0;
  }

  private void checkHeader() {
    require(
        payload.get(PayloadLayout.VERSION) == PayloadLayout.CURRENT_VERSION,
        "the version is unknown to this server");
    require(
        (attributes() & ~(PayloadLayout.ZLIB | PayloadLayout.SEQUENTIAL_IDS)) == 0,
        "the compression codec or another attribute is unknown to this server");
    require(count >= 1 && count <= MAX_ENTRIES, "the entry count is not 1 to " + MAX_ENTRIES);
    require(
        !hasSequentialIds() || lastIdByte() + count <= MAX_ENTRIES,
        "the sequential ids differ in more than their last byte");
  }

  private void checkLengths() {
    int length = payload.limit();
    require(
        payload.getInt(PayloadLayout.LENGTH) == length && length <= MAX_PAYLOAD_BYTES,
        "the stated length is wrong or too large");
    int afterHeader = length - PayloadLayout.TABLE;
    // Each entry takes at least two bytes of the table. This minimum also guarantees that every
    // entry's position (the batch's position plus the index) lies within the record.
    require(
        tableBytes >= 2 * count && tableBytes <= afterHeader, "the entry table's length is wrong");
    require(
        bodiesBytes >= 0 && bodiesBytes <= MAX_PAYLOAD_BYTES - PayloadLayout.TABLE - tableBytes,
        "the uncompressed size exceeds " + MAX_PAYLOAD_BYTES + " bytes");
    require(
        isCompressed() || tableBytes + bodiesBytes == afterHeader, "the bodies' length is wrong");
  }

  private ByteBuffer inflate(ByteBuffer compressed) {
    // Allocate one extra byte to detect a stream that is longer than its stated length.
    byte[] plain = new byte[bodiesBytes + 1];
    try (Inflater inflater = new Inflater()) {
      inflater.setInput(compressed);
      int length = inflater.inflate(plain);
      require(
          length == bodiesBytes && inflater.finished() && inflater.getRemaining() == 0,
          "the compressed bodies do not have their stated length");
      return ByteBuffer.wrap(plain, 0, length).asReadOnlyBuffer();
    } catch (DataFormatException e) {
      throw new InvalidRecordBatchException("the bodies are not a valid zlib stream", e);
    }
  }

  private static void require(boolean condition, String otherwise) {
    if (!condition) {
      throw new InvalidRecordBatchException(otherwise);
    }
  }
}
