package io.escrowmq.storage.commitlog.log;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.HoldStatus;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.batch.RecordBatch;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Encodes the records of a batch into the space reserved for its frame, on the caller's thread.
 * Queue offsets, positions and the store time are left unset for the sequencer to fill in. Not
 * thread-safe; one instance per frame.
 *
 * @param target a view of the frame's buffer that only this encoder uses
 * @param frameAt the start of the frame in the view
 */
public record FrameEncoder(ByteBuffer target, int frameAt) {

  /** The offset of the message in a record that moves a body. */
  public static final int MOVED_BODY_OFFSET = RecordType.MOVE_HELD.fixedBytes();

  /** The size of a frame with an expiry record. */
  public static final int EXPIRED_FRAME_BYTES =
      FrameLayout.aligned(FrameLayout.recordsAt(1) + RecordType.EXPIRED.fixedBytes());

  /**
   * Encodes one record for each mutation except preconditions, and returns a {@code LogOp} for each
   * record, in the same order.
   */
  public List<LogOp> encode(FramePlan plan) {
    frame(plan.frameBytes(), plan.records());
    List<LogOp> ops = new ArrayList<>(plan.records());
    MessageSeriesDetector series = new MessageSeriesDetector();
    for (int i = 0; i < plan.mutations().size(); i++) {
      if (plan.stored(i)) {
        ops.add(encode(plan.mutations().get(i), plan.recordAt(i), plan.length(i), series));
      }
    }
    return ops;
  }

  /** Encodes a frame with one record that copies a message body out of an expiring segment. */
  public List<LogOp> encodeMove(LogOp move, Message body) {
    int recordAt = FrameLayout.recordsAt(1);
    int length = RecordType.MOVE_HELD.fixedBytes() + body.size();
    frame(moveFrameBytes(body), 1);
    int at = frameAt + recordAt;
    LogOp.Body where = new LogOp.Body(MOVED_BODY_OFFSET, body.size());
    int fields = at + FrameLayout.RECORD_FIELDS;
    LogOp op;
    if (move instanceof LogOp.MoveHeld held) {
      header(at, length, RecordType.MOVE_HELD, 0);
      target.putLong(fields, held.fromPosition());
      putId(fields + Long.BYTES, held.id());
      op = new LogOp.MoveHeld(recordAt, held.fromPosition(), held.id(), where);
    } else if (move instanceof LogOp.MoveVisible visible) {
      header(at, length, RecordType.MOVE_VISIBLE, 0);
      target.putLong(fields, visible.fromPosition());
      target.putLong(fields + Long.BYTES, visible.queueUid());
      target.putLong(fields + 2 * Long.BYTES, visible.queueOffset());
      op =
          new LogOp.MoveVisible(
              recordAt, visible.fromPosition(), visible.queueUid(), visible.queueOffset(), where);
    } else {
      throw new IllegalArgumentException("expected a move operation, but got " + move);
    }
    putMessage(at + where.offset(), body);
    sealRecord(at, length, RecordType.ofCode(target.get(at + FrameLayout.RECORD_TYPE)));
    return List.of(op);
  }

  /** Encodes the expiry record that all members apply, as the only record of its frame. */
  public List<LogOp> encodeExpired(long boundary, long firstTimeMs, long decisionsBeforeMs) {
    int recordAt = FrameLayout.recordsAt(1);
    int at = frameAt + recordAt;
    int fields = at + FrameLayout.RECORD_FIELDS;
    int length = RecordType.EXPIRED.fixedBytes();
    frame(EXPIRED_FRAME_BYTES, 1);
    header(at, length, RecordType.EXPIRED, 0);
    target.putLong(fields, boundary);
    target.putLong(fields + Long.BYTES, firstTimeMs);
    target.putLong(fields + 2 * Long.BYTES, decisionsBeforeMs);
    sealRecord(at, length, RecordType.EXPIRED);
    return List.of(new LogOp.Expired(recordAt, boundary, firstTimeMs, decisionsBeforeMs));
  }

  public static int moveFrameBytes(Message body) {
    return FrameLayout.aligned(
        FrameLayout.recordsAt(1)
            + FrameLayout.recordAligned(RecordType.MOVE_HELD.fixedBytes() + body.size()));
  }

  private void frame(int frameBytes, int records) {
    target.putInt(frameAt, FrameLayout.MAGIC);
    target.putInt(frameAt + FrameLayout.LENGTH, frameBytes);
    target.put(frameAt + FrameLayout.TYPE, (byte) FrameLayout.TYPE_BATCH);
    target.put(frameAt + FrameLayout.TYPE + 1, (byte) 0);
    target.putShort(frameAt + FrameLayout.COUNT, (short) records);
  }

  private LogOp encode(Mutation mutation, int recordAt, int length, MessageSeriesDetector series) {
    int at = frameAt + recordAt;
    LogOp op =
        switch (mutation) {
          case Mutation.Append append when append.message().isRecordBatch() ->
              recordBatch(append, recordAt, length);
          case Mutation.Append append ->
              new LogOp.Append(
                  recordAt,
                  append.queue(),
                  append(RecordType.APPEND, append.message(), at, length),
                  series.keysOf(recordAt, append.queue().topic(), append.message()),
                  LogOp.OF_FRAME);
          case Mutation.Hold hold ->
              hold(hold.entry(LogOp.OF_FRAME), hold.message(), recordAt, length);
          case Mutation.Release release -> {
            header(at, length, RecordType.RELEASE, 0);
            putId(at + FrameLayout.RECORD_FIELDS, release.id());
            yield new LogOp.Release(recordAt, release.id());
          }
          case Mutation.Discard discard -> {
            header(at, length, RecordType.DISCARD, 0);
            putId(at + FrameLayout.RECORD_FIELDS, discard.id());
            yield new LogOp.Discard(recordAt, discard.id());
          }
          case Mutation.Reschedule change -> reschedule(change, recordAt, length);
          case Mutation.Put put -> put(put, recordAt, length);
          case Mutation.Delete delete -> {
            header(at, length, RecordType.DELETE, delete.key().size());
            putNameAndKey(at, delete.table(), delete.key());
            yield new LogOp.Delete(recordAt, delete.table(), delete.key());
          }
          case Mutation.Trim trim -> {
            queue(RecordType.TRIM, trim.queue(), trim.newMinOffset(), at, length);
            yield new LogOp.Trim(recordAt, trim.queue(), trim.newMinOffset());
          }
          case Mutation.Restore restore -> restore(restore, recordAt, length);
          case Mutation.Require ignored -> throw noRecord(mutation);
          case Mutation.RequireHeld ignored -> throw noRecord(mutation);
          case Mutation.Fence ignored -> throw noRecord(mutation);
        };
    if (!(op instanceof LogOp.Release)) {
      sealRecord(at, length, RecordType.ofCode(target.get(at + FrameLayout.RECORD_TYPE)));
    }
    return op;
  }

  private LogOp.Body append(RecordType type, Message message, int at, int length) {
    header(at, length, type, 0);
    putMessage(at + type.fixedBytes(), message);
    return new LogOp.Body(type.fixedBytes(), message.size());
  }

  private LogOp recordBatch(Mutation.Append append, int recordAt, int length) {
    RecordBatch batch = RecordBatch.of(append.message());
    int at = frameAt + recordAt;
    LogOp.Body body = append(RecordType.RECORD_BATCH, append.message(), at, length);
    target.putInt(at + FrameLayout.RECORD_EXTRA, RecordChecksums.envelopeCrc(append.message()));
    IndexKeys keys = RecordBatchKeys.of(append.queue().topic(), batch);
    return new LogOp.AppendBatch(recordAt, append.queue(), body, keys, batch.count());
  }

  private LogOp hold(HoldEntry entry, Message message, int recordAt, int length) {
    boolean restored = entry.heldAtMs() != LogOp.OF_FRAME;
    RecordType type = restored ? RecordType.RESTORED_HOLD : RecordType.HOLD;
    int at = frameAt + recordAt;
    int fields = at + FrameLayout.RECORD_FIELDS;
    int attributesAt = type.fixedBytes();
    int messageAt = attributesAt + entry.attributes().size();
    header(at, length, type, entry.attributes().size());
    target.put(at + FrameLayout.RECORD_KIND, (byte) entry.kind().code());
    target.putLong(fields, entry.wakeAtMs());
    putId(fields + Long.BYTES, entry.id());
    if (restored) {
      target.putLong(fields + 3 * Long.BYTES, entry.heldAtMs());
    }
    target.put(at + attributesAt, entry.attributes().toArray());
    putMessage(at + messageAt, message);
    return new LogOp.Hold(
        recordAt,
        entry,
        new LogOp.Body(messageAt, message.size()),
        IndexKeys.of(entry.queue().topic(), message));
  }

  private LogOp reschedule(Mutation.Reschedule change, int recordAt, int length) {
    int at = frameAt + recordAt;
    header(at, length, RecordType.RESCHEDULE, change.attributes().size());
    target.put(at + FrameLayout.RECORD_KIND, (byte) change.kind().code());
    target.putLong(at + FrameLayout.RECORD_FIELDS, change.wakeAtMs());
    putId(at + FrameLayout.RECORD_FIELDS + Long.BYTES, change.id());
    target.put(at + RecordType.RESCHEDULE.fixedBytes(), change.attributes().toArray());
    return new LogOp.Reschedule(
        recordAt, change.id(), change.kind(), change.wakeAtMs(), change.attributes());
  }

  private LogOp put(Mutation.Put put, int recordAt, int length) {
    int at = frameAt + recordAt;
    header(at, length, RecordType.PUT, put.key().size());
    int valueAt = putNameAndKey(at, put.table(), put.key());
    target.put(valueAt, put.value().toArray());
    return new LogOp.Put(recordAt, put.table(), put.key(), put.value());
  }

  /** Encodes a record with a queue and an offset. */
  private void queue(RecordType type, QueueId queue, long offset, int at, int length) {
    byte[] topic = queue.topic().getBytes(UTF_8);
    header(at, length, type, queue.queue());
    target.putShort(at + FrameLayout.RECORD_NAME, (short) topic.length);
    target.putLong(at + FrameLayout.RECORD_FIELDS, offset);
    target.put(at + type.fixedBytes(), topic);
  }

  private LogOp restore(Mutation.Restore restore, int recordAt, int length) {
    int at = frameAt + recordAt;
    return switch (restore) {
      case Mutation.Restore.Begin begin -> {
        queue(RecordType.BEGIN, begin.queue(), begin.firstOffset(), at, length);
        yield new LogOp.Begin(recordAt, begin.queue(), begin.firstOffset());
      }
      case Mutation.Restore.Visible visible -> {
        Message message = visible.message();
        yield new LogOp.Append(
            recordAt,
            visible.queue(),
            append(RecordType.RESTORED, message, at, length),
            IndexKeys.of(visible.queue().topic(), message),
            message.storeTimeMs());
      }
      case Mutation.Restore.Held held -> hold(held.entry(), held.message(), recordAt, length);
      case Mutation.Restore.Decided decided -> {
        int fields = at + FrameLayout.RECORD_FIELDS;
        HoldStatus status = decided.status();
        header(at, length, RecordType.RESTORED_DECISION, 0);
        boolean released = status.state() == HoldStatus.State.RELEASED;
        target.put(at + FrameLayout.RECORD_KIND, (byte) (released ? 1 : 2));
        putId(fields, decided.id());
        target.putLong(fields + 2 * Long.BYTES, status.queueOffset());
        target.putLong(fields + 3 * Long.BYTES, status.position());
        target.putLong(fields + 4 * Long.BYTES, status.decidedAtMs());
        yield new LogOp.Decided(recordAt, decided.id(), status);
      }
    };
  }

  private void header(int at, int length, RecordType type, int extra) {
    target.putInt(at + FrameLayout.RECORD_LENGTH, length);
    target.put(at + FrameLayout.RECORD_TYPE, (byte) type.code());
    target.put(at + FrameLayout.RECORD_KIND, (byte) 0);
    target.putShort(at + FrameLayout.RECORD_NAME, (short) 0);
    target.putInt(at + FrameLayout.RECORD_EXTRA, extra);
  }

  private void putId(int at, HoldId id) {
    target.putLong(at, id.high());
    target.putLong(at + Long.BYTES, id.low());
  }

  private void putMessage(int at, Message message) {
    target.put(at, message.bytes(), 0, message.size());
  }

  private int putNameAndKey(int at, String table, Bytes key) {
    byte[] name = table.getBytes(UTF_8);
    target.putShort(at + FrameLayout.RECORD_NAME, (short) name.length);
    int nameAt = at + FrameLayout.RECORD_FIELDS;
    target.put(nameAt, name);
    target.put(nameAt + name.length, key.toArray());
    return nameAt + name.length + key.size();
  }

  private void sealRecord(int at, int length, RecordType type) {
    target.putInt(at + FrameLayout.RECORD_CRC, RecordChecksums.crc(target, at, length, type));
  }

  private static IllegalStateException noRecord(Mutation mutation) {
    return new IllegalStateException(
        "a precondition cannot be encoded as a log record: " + mutation);
  }
}
