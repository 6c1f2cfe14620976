package io.escrowmq.stream.coordinator;

import io.escrowmq.codec.ByteReader;
import io.escrowmq.codec.ByteWriter;
import java.util.Map;
import java.util.Optional;

/**
 * All that a broker knows of a task, besides its state.
 *
 * @param epoch rises with each new owner
 * @param commit the number of its last commit
 * @param size of its state; counted by the broker
 * @param stop why it is parked, if it is
 * @param skip the {@link Stop#origin} of an event that an operator has given up; else empty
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
  /** The name of the only position and the only watermark of a task that reads a topic. */
  public static final String SOURCE = "";

  /** Beside it where there are tables: until when it has read what has arrived. No event time. */
  public static final String ARRIVAL = "(arrival)";

  /** Most bytes of a row. */
  public static final int MOST_BYTES = 64 << 10;

  private static final int VERSION = 1;

  /**
   * How far a task is.
   *
   * @param positions the next offset by input: {@link #SOURCE}, or {@link #input}; 0 where none is
   *     named
   * @param watermarks milliseconds since the epoch, by the name of a step or {@link #SOURCE}
   * @param activeMs when the last event that gave it a time was stored, or when the task was made
   */
  public record Progress(Map<String, Long> positions, Map<String, Long> watermarks, long activeMs) {
    public long position(String input) {
      return positions.getOrDefault(input, 0L);
    }

    /** Empty if it has none. */
    public Optional<Long> lowestWatermarkMs() {
      return watermarks.entrySet().stream()
          .filter(it -> !it.getKey().equals(ARRIVAL))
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
   * Since the application's first start.
   *
   * @param events that it has taken, the late and failed ones too
   * @param failed skipped, or made dead letters
   */
  public record Counts(long events, long late, long failed) {}

  /**
   * Why a task does not go on.
   *
   * @param step where it failed
   * @param origin the message that caused the event, the timer, or the gap in a queue
   * @param atMs by the broker's clock
   */
  public record Stop(String step, String origin, String cause, long atMs) {}

  /** The name of a partition's position in what a step handed over on a broker. */
  public static String input(String step, String broker) {
    return step + "/" + broker;
  }

  /**
   * A task that has done nothing.
   *
   * @param position where it begins to read a topic
   */
  public static TaskRow first(TaskName name, long position, long nowMs) {
    Map<String, Long> positions = name.isPartition() ? Map.of() : Map.of(SOURCE, position);
    Progress progress = new Progress(positions, Map.of(), nowMs);
    return new TaskRow(
        name, 0, 0, progress, new Counts(0, 0, 0), StateSize.NONE, Optional.empty(), "");
  }

  /** For a new owner: whatever the former one still commits is refused. */
  public TaskRow takenOver() {
    return new TaskRow(name, epoch + 1, commit, progress, counts, size, stop, skip);
  }

  /** No longer parked. It has to be taken anew, and then tries the event again or skips it. */
  public TaskRow resumed(boolean skipping) {
    String origin = stop.filter(it -> skipping).map(Stop::origin).orElse("");
    return new TaskRow(name, epoch + 1, commit, progress, counts, size, Optional.empty(), origin);
  }

  public TaskRow withSize(StateSize changed) {
    return new TaskRow(name, epoch, commit, progress, counts, changed, stop, skip);
  }

  /** As it is stored. */
  public byte[] bytes() {
    ByteWriter out = new ByteWriter(128).number(VERSION);
    write(out);
    return out.toArray();
  }

  /** As it was stored. */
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
