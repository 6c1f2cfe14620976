package io.escrowmq.broker.history;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.TableRow;
import io.escrowmq.spi.storage.WriteBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Stores the series in time slots. Samples accumulate in memory until their slot ends, and the
 * slots of an hour are merged into one after a day. Every sample is in exactly one slot, because a
 * merge is one atomic write. Blocks; not thread-safe, except for {@link #sizeBytes}.
 */
final class SeriesStore {

  /** An hour more than a day, so that a chart of the last day has no hourly slot. */
  private static final long DOWNSAMPLE_AFTER_MS = Duration.ofHours(25).toMillis();

  private static final int MAX_SERIES_FOR_ONE_MINUTE = 1_000;
  private static final int MAX_SERIES_FOR_FIVE_MINUTES = 4_000;
  private static final int PAGE_SIZE = 256;

  private final Storage storage;
  private final long maxBytes;
  private @Nullable SlotBuffer pending;
  private @Nullable TimeSlot downsampledIn;
  private final AtomicLong sizeBytes = new AtomicLong();

  /** The merged samples of a slot. */
  private static final class SlotBuffer {
    final TimeSlot slot;
    final Map<Long, SeriesValues> series = new HashMap<>();

    /** New samples, which get their ids when the slot is written, because hashing is expensive. */
    final Map<SeriesName, SeriesValues> samples = new HashMap<>();

    long observedMs;

    SlotBuffer(TimeSlot slot) {
      this.slot = slot;
    }

    void add(long id, SeriesValues values) {
      if (!values.equals(SeriesValues.ZERO)) {
        series.merge(id, values, SeriesValues::merge);
      }
    }
  }

  SeriesStore(Storage storage, long maxBytes) {
    this.storage = storage;
    this.maxBytes = maxBytes;
  }

  long sizeBytes() {
    return sizeBytes.get();
  }

  void record(long atMs, long observedMs, Map<SeriesName, SeriesValues> values) {
    if (pending != null && !pending.slot.overlaps(atMs, atMs + 1)) {
      flush();
    }
    SlotBuffer buffer =
        pending != null
            ? pending
            : new SlotBuffer(TimeSlot.containing(atMs, slotMinutes(values.size())));
    pending = buffer;
    buffer.observedMs += observedMs;
    values.forEach((name, sample) -> buffer.samples.merge(name, sample, SeriesValues::merge));
    if (atMs + observedMs >= buffer.slot.endMs()) {
      flush();
    }
  }

  /**
   * More series get longer slots, which bounds the bytes written in a day. The commitlog keeps
   * every written byte until its retention ends.
   */
  private static int slotMinutes(int series) {
    if (series <= MAX_SERIES_FOR_ONE_MINUTE) {
      return 1;
    }
    return series <= MAX_SERIES_FOR_FIVE_MINUTES ? 5 : 15;
  }

  /**
   * Writes the pending slot. The slot is dropped if the store is full, because the remaining space
   * is reserved for decisions. A failed write is not repeated, because it may have been applied.
   */
  void flush() {
    SlotBuffer buffer = pending;
    pending = null;
    if (buffer == null || !storage.maintenance().health().writable()) {
      return;
    }
    buffer.samples.forEach((name, values) -> buffer.add(SeriesRows.idOf(name), values));
    // The slot already exists after a restart, or after the clock was set back.
    replace(
        storage.tables().get(SlotHeader.TABLE, buffer.slot.key()).map(SlotHeader::decode).stream()
            .toList(),
        buffer);
    if (!buffer.slot.hour().equals(downsampledIn) || sizeBytes.get() > maxBytes) {
      downsample(buffer.slot.hour().startMs() - DOWNSAMPLE_AFTER_MS);
      trim(0);
      downsampledIn = buffer.slot.hour();
    }
  }

  private void downsample(long beforeMs) {
    headersFrom(0)
        .takeWhile(it -> it.slot().startMs() < beforeMs)
        .collect(
            Collectors.groupingBy(it -> it.slot().hour(), LinkedHashMap::new, Collectors.toList()))
        .forEach((hour, parts) -> {
          if (parts.stream().anyMatch(it -> !it.slot().equals(hour))) {
            replace(parts, new SlotBuffer(hour));
          }
        });
  }

  /** Adds stored slots to the buffer, and writes the buffer in their place. */
  private void replace(List<SlotHeader> parts, SlotBuffer buffer) {
    WriteBatch.Builder batch = WriteBatch.builder().patient(true);
    for (SlotHeader part : parts) {
      buffer.observedMs += part.observedMs();
      storage
          .tables()
          .getAll(SeriesRows.TABLE, part.rowKeys())
          .values()
          .forEach(row -> SeriesRows.decode(row.value()).forEach(buffer::add));
      batch.addAll(part.deletions());
    }
    List<Bytes> rows = SeriesRows.encode(buffer.series);
    long bytes = 0;
    for (int row = 0; row < rows.size(); row++) {
      Bytes key = buffer.slot.key(row);
      batch.add(new Mutation.Put(SeriesRows.TABLE, key, rows.get(row)));
      bytes += key.size() + rows.get(row).size();
    }
    batch.add(new SlotHeader(buffer.slot, buffer.observedMs, rows.size(), bytes).put());
    StoreWrites.atomic(storage, batch.build());
    sizeBytes.addAndGet(bytes - sizeOf(parts));
  }

  /** Deletes the slots that ended by the given time, and the oldest slots beyond the size limit. */
  void trim(long beforeMs) {
    List<SlotHeader> headers = headersFrom(0).toList();
    sizeBytes.set(sizeOf(headers));
    for (SlotHeader header : headers) {
      if (header.slot().endMs() <= beforeMs || sizeBytes.get() > maxBytes) {
        StoreWrites.inChunks(storage, header.deletions());
        sizeBytes.addAndGet(-header.sizeBytes());
      }
    }
  }

  private static long sizeOf(List<SlotHeader> headers) {
    return headers.stream().mapToLong(SlotHeader::sizeBytes).sum();
  }

  List<SeriesInterval> read(SeriesName name, long fromMs, long toMs) {
    long id = SeriesRows.idOf(name);
    List<SeriesInterval> found = new ArrayList<>();
    headersFrom(fromMs)
        .takeWhile(it -> it.slot().startMs() < toMs)
        .filter(it -> it.slot().overlaps(fromMs, toMs))
        .gather(Gatherers.windowFixed(PAGE_SIZE))
        .forEach(page -> {
          Map<Bytes, TableRow> rows =
              storage
                  .tables()
                  .getAll(SeriesRows.TABLE, page.stream().map(it -> it.rowKey(id)).toList());
          for (SlotHeader header : page) {
            TableRow row = rows.get(header.rowKey(id));
            found.add(
                interval(
                    header.slot(),
                    header.observedMs(),
                    row == null ? null : SeriesRows.decode(row.value()).get(id)));
          }
        });
    if (pending != null && pending.slot.overlaps(fromMs, toMs)) {
      found.add(interval(pending.slot, pending.observedMs, pending.samples.get(name)));
    }
    found.sort(Comparator.comparingLong(SeriesInterval::startMs));
    return found;
  }

  private static SeriesInterval interval(
      TimeSlot slot, long observedMs, @Nullable SeriesValues values) {
    return new SeriesInterval(
        slot.startMs(), slot.lengthMs(), observedMs, values == null ? SeriesValues.ZERO : values);
  }

  /** Returns the headers from the start of the hour that contains the time, oldest first. */
  private Stream<SlotHeader> headersFrom(long timeMs) {
    long hourMs = TimeSlot.containing(Math.max(0, timeMs), TimeSlot.HOUR_MINUTES).startMs();
    return TableScan.rows(
            storage.tables(),
            SlotHeader.TABLE,
            Bytes.EMPTY,
            Optional.of(new TimeSlot(hourMs, 0).key()),
            PAGE_SIZE)
        .map(SlotHeader::decode);
  }
}
