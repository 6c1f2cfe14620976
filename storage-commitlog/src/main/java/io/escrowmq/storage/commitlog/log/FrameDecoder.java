package io.escrowmq.storage.commitlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.MessageFormat;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Verifies and decodes frames. Stateless. */
final class FrameDecoder {

  private FrameDecoder() {}

  /**
   * Returns the length in the frame header, or -1 if the header cannot belong to this store at this
   * position. Reads {@link FrameLayout#DECISIONS} bytes.
   */
  static int claimedLength(ByteBuffer view, int at, long position, long storeId) {
    return view.getInt(at) == FrameLayout.MAGIC
        ? claimedLengthIgnoringMagic(view, at, position, storeId)
        : -1;
  }

  /**
   * Like {@link #claimedLength}, for a recycled segment, whose frames store a digest in place of
   * the magic number.
   */
  static int claimedLengthIgnoringMagic(ByteBuffer view, int at, long position, long storeId) {
    if (view.getLong(at + FrameLayout.POSITION) != position
        || view.getLong(at + FrameLayout.STORE_ID) != storeId) {
      return -1;
    }
    int length = view.getInt(at + FrameLayout.LENGTH);
    boolean possible = length >= FrameLayout.ALIGNMENT && length % FrameLayout.ALIGNMENT == 0;
    return possible ? length : -1;
  }

  /**
   * Returns whether the frame header lies within the available bytes and its checksum matches.
   *
   * @param salt the number with which the stored checksum is XORed; 0 except in a recycled segment
   */
  static boolean headerValid(ByteBuffer view, int at, int available, int salt) {
    int end = FrameLayout.recordsAt(view.getShort(at + FrameLayout.COUNT));
    return end >= FrameLayout.DECISIONS
        && end <= available
        && (view.getInt(at + FrameLayout.CRC) ^ salt)
            == RecordChecksums.crc(view, at + FrameLayout.LENGTH, at + end);
  }

  static boolean isPad(ByteBuffer view, int at) {
    return view.get(at + FrameLayout.TYPE) == FrameLayout.TYPE_PAD;
  }

  static long durable(ByteBuffer view, int at) {
    return view.getLong(at + FrameLayout.DURABLE);
  }

  /** Decodes a frame with a valid header. Returns empty if a record is damaged. */
  static Optional<LogFrame> decode(ByteBuffer view, int at, int length) {
    int count = view.getShort(at + FrameLayout.COUNT);
    List<LogOp> ops = new ArrayList<>(count);
    List<LogFrame.Decision> decisions = new ArrayList<>(count);
    LogFrame frame =
        new LogFrame(
            view.getLong(at + FrameLayout.POSITION),
            length,
            isPad(view, at),
            view.getLong(at + FrameLayout.STORE_TIME),
            durable(view, at),
            ops,
            decisions);
    int recordAt = FrameLayout.recordsAt(count);
    MessageSeriesDetector series = new MessageSeriesDetector();
    for (int i = 0; i < count; i++) {
      long decision = view.getLong(at + FrameLayout.DECISIONS + i * FrameLayout.DECISION_BYTES);
      decisions.add(
          new LogFrame.Decision(
              FrameLayout.outcomeCode(decision), FrameLayout.decidedOffset(decision)));
      int recordLength = validRecord(view, at, recordAt, length);
      if (recordLength < 0) {
        return Optional.empty();
      }
      LogOp op = record(view, at, recordAt, recordLength, series);
      if (!stampsMatch(view, at, op, frame, decisions.get(i))) {
        return Optional.empty();
      }
      ops.add(op);
      recordAt += FrameLayout.recordAligned(recordLength);
    }
    return Optional.of(frame);
  }

  /** Returns the record's length, or -1 if the record is damaged. */
  static int validRecord(ByteBuffer view, int frameAt, int recordAt, int frameLength) {
    int at = frameAt + recordAt;
    if (recordAt + FrameLayout.RECORD_FIELDS > frameLength) {
      return -1;
    }
    int length = view.getInt(at + FrameLayout.RECORD_LENGTH);
    int code = view.get(at + FrameLayout.RECORD_TYPE);
    if (!RecordType.isCode(code)) {
      return -1;
    }
    RecordType type = RecordType.ofCode(code);
    boolean fits = length >= type.fixedBytes() && length <= frameLength - recordAt;
    if (!fits || type.isAppend() && !stampsInside(view, at, length)) {
      return -1;
    }
    int stored = view.getInt(at + FrameLayout.RECORD_CRC);
    return stored == RecordChecksums.crc(view, at, length, type) ? length : -1;
  }

  private static boolean stampsInside(ByteBuffer view, int at, int length) {
    int message = RecordType.APPEND.fixedBytes();
    if (length < message + MessageFormat.SYSTEM_FLAG + Integer.BYTES) {
      return false;
    }
    int flags = view.getInt(at + message + MessageFormat.SYSTEM_FLAG);
    return length >= message + MessageFormat.storeTimeAt(flags) + Long.BYTES;
  }

  private static boolean stampsMatch(
      ByteBuffer view, int frameAt, LogOp op, LogFrame frame, LogFrame.Decision decision) {
    if (!(op instanceof LogOp.Append || op instanceof LogOp.AppendBatch)) {
      return true;
    }
    int message = frameAt + op.recordAt() + RecordType.APPEND.fixedBytes();
    int flags = view.getInt(message + MessageFormat.SYSTEM_FLAG);
    return view.getLong(message + MessageFormat.QUEUE_OFFSET) == decision.queueOffset()
        && view.getLong(message + MessageFormat.QUEUE_OFFSET + Long.BYTES)
            == frame.position() + op.recordAt()
        && ((op instanceof LogOp.Append append && append.isRestored())
            || view.getLong(message + MessageFormat.storeTimeAt(flags)) == frame.storeTimeMs());
  }

  private static LogOp record(
      ByteBuffer view, int frameAt, int recordAt, int length, MessageSeriesDetector series) {
    int at = frameAt + recordAt;
    int fields = at + FrameLayout.RECORD_FIELDS;
    RecordType type = RecordType.ofCode(view.get(at + FrameLayout.RECORD_TYPE));
    int extra = view.getInt(at + FrameLayout.RECORD_EXTRA);
    LogOp.Body body = new LogOp.Body(type.fixedBytes(), length - type.fixedBytes());
    return switch (type) {
      case APPEND, RESTORED -> append(type, recordAt, message(view, at, body), body, series);
      case RECORD_BATCH -> recordBatch(view, at, recordAt, body);
      case HOLD, RESTORED_HOLD -> hold(view, type, recordAt, at, length);
      case RELEASE -> new LogOp.Release(recordAt, id(view, fields));
      case DISCARD -> new LogOp.Discard(recordAt, id(view, fields));
      case RESCHEDULE ->
          new LogOp.Reschedule(
              recordAt,
              id(view, fields + Long.BYTES),
              HoldKind.ofCode(view.get(at + FrameLayout.RECORD_KIND)),
              view.getLong(fields),
              bytes(view, at + type.fixedBytes(), extra));
      case PUT -> {
        int keyAt = fields + view.getShort(at + FrameLayout.RECORD_NAME);
        int valueAt = keyAt + extra;
        Bytes value = bytes(view, valueAt, at + length - valueAt);
        yield new LogOp.Put(recordAt, name(view, at), bytes(view, keyAt, extra), value);
      }
      case DELETE -> {
        int keyAt = fields + view.getShort(at + FrameLayout.RECORD_NAME);
        yield new LogOp.Delete(recordAt, name(view, at), bytes(view, keyAt, extra));
      }
      case TRIM -> new LogOp.Trim(recordAt, queue(view, at, length), view.getLong(fields));
      case MOVE_HELD ->
          new LogOp.MoveHeld(recordAt, view.getLong(fields), id(view, fields + Long.BYTES), body);
      case MOVE_VISIBLE ->
          new LogOp.MoveVisible(
              recordAt,
              view.getLong(fields),
              view.getLong(fields + Long.BYTES),
              view.getLong(fields + 2 * Long.BYTES),
              body);
      case BEGIN -> new LogOp.Begin(recordAt, queue(view, at, length), view.getLong(fields));
      case RESTORED_DECISION -> decided(view, recordAt, at);
      case EXPIRED ->
          new LogOp.Expired(
              recordAt,
              view.getLong(fields),
              view.getLong(fields + Long.BYTES),
              view.getLong(fields + 2 * Long.BYTES));
    };
  }

  private static LogOp decided(ByteBuffer view, int recordAt, int at) {
    int fields = at + FrameLayout.RECORD_FIELDS;
    boolean released = view.get(at + FrameLayout.RECORD_KIND) == 1;
    return new LogOp.Decided(
        recordAt,
        id(view, fields),
        new HoldStatus(
            released ? HoldStatus.State.RELEASED : HoldStatus.State.DISCARDED,
            view.getLong(fields + 2 * Long.BYTES),
            view.getLong(fields + 3 * Long.BYTES),
            view.getLong(fields + 4 * Long.BYTES)));
  }

  private static LogOp append(
      RecordType type,
      int recordAt,
      Message message,
      LogOp.Body body,
      MessageSeriesDetector series) {
    QueueId queue = message.queueId();
    return type == RecordType.APPEND
        ? new LogOp.Append(
            recordAt, queue, body, series.keysOf(recordAt, queue.topic(), message), LogOp.OF_FRAME)
        : new LogOp.Append(
            recordAt, queue, body, IndexKeys.of(queue.topic(), message), message.storeTimeMs());
  }

  private static LogOp recordBatch(ByteBuffer view, int at, int recordAt, LogOp.Body body) {
    RecordBatch batch =
        RecordBatch.of(Message.wrapRecordBatch(view.slice(at + body.offset(), body.size())));
    QueueId queue = batch.envelope().queueId();
    return new LogOp.AppendBatch(
        recordAt, queue, body, RecordBatchKeys.of(queue.topic(), batch), batch.count());
  }

  private static LogOp hold(ByteBuffer view, RecordType type, int recordAt, int at, int length) {
    int fields = at + FrameLayout.RECORD_FIELDS;
    int attributes = view.getInt(at + FrameLayout.RECORD_EXTRA);
    int messageAt = type.fixedBytes() + attributes;
    LogOp.Body body = new LogOp.Body(messageAt, length - messageAt);
    Message message = message(view, at, body);
    QueueId queue = message.queueId();
    HoldEntry entry =
        new HoldEntry(
            id(view, fields + Long.BYTES),
            queue,
            HoldKind.ofCode(view.get(at + FrameLayout.RECORD_KIND)),
            type == RecordType.HOLD ? LogOp.OF_FRAME : view.getLong(fields + 3 * Long.BYTES),
            view.getLong(fields),
            bytes(view, at + type.fixedBytes(), attributes));
    return new LogOp.Hold(recordAt, entry, body, IndexKeys.of(queue.topic(), message));
  }

  /** Decodes the queue of a record that ends with a topic name. */
  private static QueueId queue(ByteBuffer view, int at, int length) {
    int topicAt = FrameLayout.RECORD_FIELDS + Long.BYTES;
    String topic = bytes(view, at + topicAt, length - topicAt).asUtf8();
    return new QueueId(topic, view.getInt(at + FrameLayout.RECORD_EXTRA));
  }

  private static Message message(ByteBuffer view, int recordAt, LogOp.Body body) {
    return Message.wrap(view.slice(recordAt + body.offset(), body.size()));
  }

  private static String name(ByteBuffer view, int at) {
    byte[] name = new byte[view.getShort(at + FrameLayout.RECORD_NAME)];
    view.get(at + FrameLayout.RECORD_FIELDS, name);
    return new String(name, UTF_8);
  }

  private static HoldId id(ByteBuffer view, int at) {
    return new HoldId(view.getLong(at), view.getLong(at + Long.BYTES));
  }

  private static Bytes bytes(ByteBuffer view, int at, int length) {
    byte[] copy = new byte[length];
    view.get(at, copy);
    return Bytes.wrap(copy);
  }
}
