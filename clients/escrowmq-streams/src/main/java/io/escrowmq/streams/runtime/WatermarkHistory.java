package io.escrowmq.streams.runtime;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;

/**
 * The recent watermarks of one input queue, as a list of <em>points</em>. A point is a stamp
 * (arrival time) at which the queue had events, and the queue's watermark after those events. The
 * task's metadata row stores the points until all partitions have processed the events up to them,
 * so that every task runner can compute the same {@link WatermarkTimeline}. Not thread-safe.
 */
final class WatermarkHistory {
  /**
   * The history is stored in the watermark map of the task's row, as an entry whose name is this
   * prefix followed by the history in Base64.
   */
  private static final String NAME_PREFIX = "(history)";

  /** Like {@link #NAME_PREFIX}, for the checkpoint's {@link Checkpoint#processedEvents}. */
  private static final String PROCESSED_PREFIX = "(processed)";

  private static final int VERSION = 1;

  private Checkpoint checkpoint = Checkpoint.NONE;

  /**
   * The queue's watermark before the first point, or {@link ActiveTask#NO_TIME} if the queue had no
   * event before that point.
   */
  private long baseWatermarkMs = ActiveTask.NO_TIME;

  /** The arrival time of the last event before the first point. */
  private long baseActiveMs;

  private long[] stamps = {};
  private long[] watermarksMs = {};
  private int size;

  /**
   * The watermarks of all steps at one stamp. A checkpoint replaces the earlier points of all
   * queues, once all partitions have processed the events and timers before its stamp.
   *
   * @param firstArrivalMs the arrival time of the application's first event, or {@link
   *     ActiveTask#NO_TIME}
   * @param watermarksMs the watermarks at the stamp, by step
   * @param processed the encoded {@link #processedEvents}, which are rarely needed
   */
  record Checkpoint(
      long stamp, long firstArrivalMs, Map<String, Long> watermarksMs, String processed) {
    static final Checkpoint NONE =
        new Checkpoint(ArrivalPosition.NONE, ActiveTask.NO_TIME, Map.of(), "");

    static String encode(List<Long> processedEvents) {
      ByteWriter out = new ByteWriter(4 * processedEvents.size());
      processedEvents.forEach(out::number);
      return Base64.getUrlEncoder().withoutPadding().encodeToString(out.toArray());
    }

    /**
     * Returns the number of events that each partition had committed when the checkpoint was made.
     * The list is empty on a single broker, whose rows can only go back in time together.
     */
    List<Long> processedEvents() {
      List<Long> events = new ArrayList<>();
      for (ByteReader in = new ByteReader(Base64.getUrlDecoder().decode(processed));
          in.hasMore(); ) {
        events.add(in.number());
      }
      return events;
    }
  }

  private WatermarkHistory() {}

  /** Reads the history from the progress of a task that reads a topic. */
  static WatermarkHistory of(TaskRow.Progress progress) {
    WatermarkHistory history = new WatermarkHistory();
    String encoded = encodedAfter(NAME_PREFIX, progress);
    if (!encoded.isEmpty()) {
      history.read(
          new ByteReader(Base64.getUrlDecoder().decode(encoded)),
          encodedAfter(PROCESSED_PREFIX, progress));
    }
    // A row that the first release wrote has only the newest watermark. Add that watermark as a
    // point if the history lacks it.
    long newestMs = progress.watermarks().getOrDefault(TaskRow.SOURCE, ActiveTask.NO_TIME);
    if (newestMs > history.watermarkBeforeMs(history.size)) {
      if (history.watermarkBeforeMs(history.size) == ActiveTask.NO_TIME) {
        // The times of the earlier events are unknown, so treat the queue as active up to its last
        // event.
        history.baseActiveMs = progress.activeMs();
      }
      history.add(ArrivalPosition.stampOf(progress.activeMs()), newestMs);
    }
    return history;
  }

  private static String encodedAfter(String prefix, TaskRow.Progress progress) {
    for (String name : progress.watermarks().keySet()) {
      if (name.startsWith(prefix)) {
        return name.substring(prefix.length());
      }
    }
    return "";
  }

  private void read(ByteReader in, String processed) {
    checkpoint = new Checkpoint(in.version(VERSION).number(), in.number(), in.numbers(), processed);
    baseWatermarkMs = in.number();
    baseActiveMs = in.number();
    long stamp = 0;
    long watermarkMs = 0;
    while (in.hasMore()) {
      stamp += in.number();
      watermarkMs += in.number();
      add(stamp, watermarkMs);
    }
  }

  /** Writes this history into the watermark map of a task's row, replacing the previous history. */
  void save(Map<String, Long> watermarks) {
    ByteWriter out = new ByteWriter(128 + 6 * size).number(VERSION).number(checkpoint.stamp());
    out.number(checkpoint.firstArrivalMs()).numbers(checkpoint.watermarksMs());
    out.number(baseWatermarkMs).number(baseActiveMs);
    for (int i = 0; i < size; i++) {
      out.number(stamps[i] - (i == 0 ? 0 : stamps[i - 1]));
      out.number(watermarksMs[i] - (i == 0 ? 0 : watermarksMs[i - 1]));
    }
    watermarks
        .keySet()
        .removeIf(it -> it.startsWith(NAME_PREFIX) || it.startsWith(PROCESSED_PREFIX));
    if (!checkpoint.processed().isEmpty()) {
      watermarks.put(PROCESSED_PREFIX + checkpoint.processed(), 0L);
    }
    watermarks.put(
        NAME_PREFIX + Base64.getUrlEncoder().withoutPadding().encodeToString(out.toArray()),
        (long) size);
  }

  /**
   * Returns the number of points in the history that a task's row stores, without decoding the
   * history.
   */
  static long storedSize(TaskRow.Progress progress) {
    return progress.watermarks().entrySet().stream()
        .filter(it -> it.getKey().startsWith(NAME_PREFIX))
        .mapToLong(Map.Entry::getValue)
        .sum();
  }

  WatermarkHistory copy() {
    WatermarkHistory copy = new WatermarkHistory();
    copy.checkpoint = checkpoint;
    copy.baseWatermarkMs = baseWatermarkMs;
    copy.baseActiveMs = baseActiveMs;
    copy.stamps = Arrays.copyOf(stamps, size);
    copy.watermarksMs = Arrays.copyOf(watermarksMs, size);
    copy.size = size;
    return copy;
  }

  /** Records the queue's watermark after an event. */
  void add(long stamp, long watermarkMs) {
    if (size == 0 || stamp > stamps[size - 1]) {
      if (size == stamps.length) {
        stamps = Arrays.copyOf(stamps, 2 * size + 8);
        watermarksMs = Arrays.copyOf(watermarksMs, stamps.length);
      }
      stamps[size++] = stamp;
    }
    watermarksMs[size - 1] = watermarkMs;
  }

  /** Replaces the points before a checkpoint with the checkpoint. */
  void trim(Checkpoint next) {
    if (next.stamp() < checkpoint.stamp()) {
      return;
    }
    checkpoint = next;
    int removed = countBefore(next.stamp());
    baseWatermarkMs = watermarkBeforeMs(removed);
    baseActiveMs = activeBeforeMs(removed);
    size -= removed;
    System.arraycopy(stamps, removed, stamps, 0, size);
    System.arraycopy(watermarksMs, removed, watermarksMs, 0, size);
  }

  Checkpoint checkpoint() {
    return checkpoint;
  }

  int size() {
    return size;
  }

  /** Returns the number of points before a stamp. */
  int countBefore(long stamp) {
    int found = Arrays.binarySearch(stamps, 0, size, stamp);
    return found >= 0 ? found : -found - 1;
  }

  /** Returns the stamp of a point, or {@link ArrivalPosition#UNLIMITED} after the last point. */
  long stamp(int point) {
    return point < size ? stamps[point] : ArrivalPosition.UNLIMITED;
  }

  long watermarkBeforeMs(int point) {
    return point == 0 ? baseWatermarkMs : watermarksMs[point - 1];
  }

  /** Returns the arrival time of the last event before a point. */
  long activeBeforeMs(int point) {
    return point == 0 ? baseActiveMs : ArrivalPosition.toMs(stamps[point - 1]);
  }
}
