package io.escrowmq.storage.commitlog.log;

import io.escrowmq.spi.storage.FileRange;
import io.escrowmq.spi.storage.Message;
import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The record batches of one zero-copy read, as views of the mapped segment files. The segments
 * cannot be unmapped or recycled until {@link #close()}. The payloads are not read here, so the
 * consumer must verify their checksums. For one thread at a time.
 */
public final class PinnedEnvelopes implements AutoCloseable {

  /**
   * The minimum size of an envelope for a zero-copy read. Copying a smaller envelope costs less
   * than the system call that would send the envelope from its file.
   */
  private static final int MIN_PINNED_BYTES = 12 * 1024;

  private final RecordReader records;
  private final List<PinnedSegment> pins = new ArrayList<>();
  private final Map<Integer, Location> locations = new HashMap<>();

  private record Location(PinnedSegment segment, long position, int length) {}

  public PinnedEnvelopes(RecordReader records) {
    this.records = records;
  }

  /**
   * Returns the envelope (the message that wraps a record batch) in the log record at {@code
   * recordPosition}. Blocks until the record is in the page cache.
   *
   * @param index the index under which {@link #fileRange} finds the envelope
   * @return empty if the segment was deleted
   * @throws StorageException.Corrupt if the fields around the payload are damaged
   */
  public Optional<Message> envelope(long recordPosition, int size, int index) {
    int offset = RecordType.RECORD_BATCH.fixedBytes();
    if (size < MIN_PINNED_BYTES) {
      return records.message(recordPosition, offset, size).map(Message::wrapRecordBatch);
    }
    int length = offset + size;
    records.coldReads().load(recordPosition, length);
    if (pins.isEmpty() || !pins.getLast().contains(recordPosition, length)) {
      Optional<PinnedSegment> pinned = records.segments().pin(recordPosition);
      if (pinned.isEmpty()) {
        return Optional.empty();
      }
      pins.add(pinned.get());
    }
    try {
      ByteBuffer record = pins.getLast().bytes(recordPosition, length);
      Message envelope = Message.wrapRecordBatch(record.slice(offset, size));
      if (record.getInt(FrameLayout.RECORD_EXTRA) != RecordChecksums.envelopeCrc(envelope)) {
        throw RecordReader.damaged(recordPosition, length);
      }
      locations.put(index, new Location(pins.getLast(), recordPosition + offset, size));
      return Optional.of(envelope);
    } catch (IllegalArgumentException e) {
      StorageException damaged = RecordReader.damaged(recordPosition, length);
      damaged.addSuppressed(e);
      throw damaged;
    } catch (IOException | InternalError e) {
      throw RecordReader.unreadable("the record batch at log position " + recordPosition, e);
    }
  }

  /** See {@link io.escrowmq.spi.storage.MessageBatch#fileRange}. */
  public Optional<FileRange> fileRange(int index) {
    Location location = locations.get(index);
    if (location == null || !location.segment().isTransferable(location.position())) {
      return Optional.empty();
    }
    PinnedSegment segment = location.segment();
    try {
      return Optional.of(
          new FileRange(
              segment.channel(), segment.fileOffset(location.position()), location.length()));
    } catch (IOException e) {
      throw RecordReader.unreadable("the record batch at log position " + location.position(), e);
    }
  }

  @Override
  public void close() {
    pins.forEach(PinnedSegment::close);
  }
}
