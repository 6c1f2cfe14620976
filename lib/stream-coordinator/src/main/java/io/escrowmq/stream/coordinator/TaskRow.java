package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Map;
import java.util.Optional;

/**
 * The stored metadata of a stream task: owner epoch, input offsets, watermarks and counters. The
 * task's key-value state is stored separately.
 *
 * @param epoch increases with each new owner
 * @param commit the number of the task's last commit
 * @param size the size of the task's state, computed by the broker
 * @param stop the reason why the task is parked, if it is
 * @param skip the {@link Stop#origin} of an event that an operator chose to skip; otherwise empty
 */
public record TaskRow(
    TaskName name,
    long epoch,
    long commit,
    Progress progress,
    Counts counts,
    StateSize size,
    Optional<Stop> stop,
    String skip) {
  /**
   * The key under which {@link Progress} has the offset and the event-time watermark of a task that
   * reads an input topic.
   */
  public static final String SOURCE = "";

  /**
   * The name of a watermark entry that rows written by earlier releases may contain. Like every
   * entry whose name is in parentheses, it is not an event-time watermark.
   */
  public static final String ARRIVAL = "(arrival)";

  /**
   * The name of the entry in a partition's watermarks that holds the earliest event time of the
   * results that the partition's timers may still produce.
   */
  public static final String PENDING = "(pending)";

  /** The name of the entry in a partition's watermarks that holds {@link #unmatched}. */
  public static final String UNMATCHED = "(unmatched)";

  /** The maximum size of a row, in bytes. */
  public static final int MAX_BYTES = 64 << 10;

  private static final int VERSION = 1;

  /**
   * The progress of a task.
   *
   * @param positions the next offset by input, {@link #SOURCE} or {@link #input}; 0 for an input
   *     that is not listed
   * @param watermarks the watermarks in milliseconds since the epoch, by step name or {@link
   *     #SOURCE}
   * @param activeMs the store time of the last event that supplied an event time. Before the first
   *     such event: the earlier of the task's creation time and the store time of the application's
   *     first input message
   */
  public record Progress(Map<String, Long> positions, Map<String, Long> watermarks, long activeMs) {
    public long position(String input) {
      return positions.getOrDefault(input, 0L);
    }

    /** Returns the lowest event-time watermark, or empty if there is none. */
    public Optional<Long> lowestWatermarkMs() {
      return watermarks.entrySet().stream()
          .filter(it -> !it.getKey().startsWith("("))
          .map(Map.Entry::getValue)
          .min(Long::compare);
    }

    void write(ByteWriter out) {
      out.numbers(positions).numbers(watermarks).number(activeMs);
    }

    static Progress read(ByteReader in) {
      return new Progress(in.numbers(), in.numbers(), in.number());
    }
  }

  /**
   * The counts since the application's first start.
   *
   * @param events the processed events, including late and failed events
   * @param failed the events that were skipped or became dead letters
   */
  public record Counts(long events, long late, long failed) {}

  /**
   * The failure that has parked a task. A parked task processes no events until an operator resumes
   * it.
   *
   * @param step the step that failed
   * @param origin describes what was being processed: an input message, a timer, or a gap in a
   *     queue
   * @param atMs when the task was parked, by the clock of the instance
   */
  public record Stop(String step, String origin, String cause, long atMs) {
    /** The beginning of the origin if shards went back in time to different moments. */
    public static final String REWIND = "the rewind of ";

    /** The origin if the store went back in time, so that the task would repeat its results. */
    public static final String STORE_REWIND = REWIND + "the store";

    /** Whether the task is parked because it would write lost results again, under new ids. */
    public boolean isAtStoreRewind() {
      return origin.equals(STORE_REWIND);
    }

    /** Whether the task is parked because the store, or one of its shards, went back in time. */
    public boolean isAtRewind() {
      return origin.startsWith(REWIND);
    }

    /** Whether the task is parked because its next messages are missing from their queue. */
    public boolean isAtGap() {
      return origin.startsWith("offset ")
          && cause.startsWith("java.util.NoSuchElementException: the queue begins at");
    }
  }

  /**
   * Returns the key under which {@code Progress.positions} has a partition task's offset in a
   * step's repartition queue on a broker.
   */
  public static String input(String step, String broker) {
    return step + "/" + broker;
  }

  /**
   * Returns the row of a new task.
   *
   * @param position the offset at which the task starts to read a topic
   */
  public static TaskRow first(TaskName name, long position, long nowMs) {
    Map<String, Long> positions = name.isPartition() ? Map.of() : Map.of(SOURCE, position);
    Progress progress = new Progress(positions, Map.of(), nowMs);
    return new TaskRow(
        name, 0, 0, progress, new Counts(0, 0, 0), StateSize.NONE, Optional.empty(), "");
  }

  /**
   * Returns the row for a new owner. The incremented epoch fences further commits of the former
   * owner.
   */
  public TaskRow takenOver() {
    return withEpoch(epoch + 1);
  }

  /** Returns the row in another epoch, which fences the instance that has the task. */
  public TaskRow withEpoch(long changed) {
    return new TaskRow(name, changed, commit, progress, counts, size, stop, skip);
  }

  /**
   * Returns the row with the task no longer parked. The task must be acquired again, and then
   * retries or skips the event.
   */
  public TaskRow resumed(boolean skipping) {
    String origin = stop.filter(it -> skipping).map(Stop::origin).orElse("");
    return new TaskRow(name, epoch + 1, commit, progress, counts, size, Optional.empty(), origin);
  }

  /** Returns the number of events for which a join of an SQL script found no row in its table. */
  public long unmatched() {
    return progress.watermarks().getOrDefault(UNMATCHED, 0L);
  }

  public TaskRow withSize(StateSize changed) {
    return new TaskRow(name, epoch, commit, progress, counts, changed, stop, skip);
  }

  /** Serializes the row for storage. */
  public byte[] bytes() {
    ByteWriter out = new ByteWriter(128).number(VERSION);
    write(out);
    return out.toArray();
  }

  /** Deserializes a stored row. */
  public static TaskRow of(byte[] bytes) {
    return read(new ByteReader(bytes).version(VERSION));
  }

  void write(ByteWriter out) {
    name.write(out);
    progress.write(out.number(epoch).number(commit));
    out.number(counts.events()).number(counts.late()).number(counts.failed());
    out.number(size.rows()).number(size.bytes());
    out.optional(
        stop, (it, to) -> to.text(it.step()).text(it.origin()).text(it.cause()).number(it.atMs()));
    out.text(skip);
  }

  static TaskRow read(ByteReader in) {
    return new TaskRow(
        TaskName.read(in),
        in.number(),
        in.number(),
        Progress.read(in),
        new Counts(in.number(), in.number(), in.number()),
        new StateSize(in.number(), in.number()),
        in.optional(it -> new Stop(it.text(), it.text(), it.text(), it.number())),
        in.text());
  }
}
