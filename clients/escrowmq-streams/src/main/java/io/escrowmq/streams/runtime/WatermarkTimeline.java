package io.escrowmq.streams.runtime;

import io.escrowmq.streams.runtime.WatermarkHistory.Checkpoint;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import java.util.function.Supplier;

/**
 * Maps each stamp (arrival time) to the watermarks of all steps at that moment. An event is
 * compared with the watermark at its own stamp, so whether it is late does not depend on when it is
 * processed. The value at a stamp results from the messages before that stamp. The arrays are
 * indexed like {@link CompiledTopology#watermarks}. Not thread-safe.
 */
final class WatermarkTimeline {
  private final List<String> names;

  /**
   * The formula of each step that has a watermark, in dependency order: a step follows the steps
   * from which its watermark is computed.
   */
  private final List<Formula> formulas = new ArrayList<>();

  /** The consecutive ranges of the timeline, in the order of their stamps. Never empty. */
  private final List<Segment> segments = new ArrayList<>();

  private Checkpoint checkpoint = Checkpoint.NONE;
  private long end;
  private long cachedStamp;

  /** The watermarks at {@link #cachedStamp}. */
  private long[] cached = {};

  /**
   * Defines the watermark at {@code index} as the minimum of the watermarks at the indexes {@code
   * inputs}, each reduced by its delay.
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Formula(int index, int[] inputs, long[] delaysMs) {}

  /**
   * A range of stamps in which no input queue changes its watermark or becomes idle. Within the
   * range, the steps' watermarks depend only on the arrival time.
   *
   * @param floorsMs the watermarks before the range
   * @param limitsMs for each step, the upper bound that the input queues set on its watermark, or
   *     {@link Long#MAX_VALUE} if the step has none. A step with a limit is also limited by the
   *     arrival time
   * @param maxArrivalMs the cap on arrival times, which guards against a broker clock that is too
   *     far ahead
   */
  @SuppressWarnings("ArrayRecordComponent")
  private record Segment(long start, long[] floorsMs, long[] limitsMs, long maxArrivalMs) {}

  WatermarkTimeline(CompiledTopology topology) {
    names = topology.watermarks();
    for (CompiledTopology.Step step : topology.steps()) {
      if (names.contains(step.name())) {
        formulas.add(formulaOf(step));
      }
    }
    restart(Checkpoint.NONE);
  }

  private Formula formulaOf(CompiledTopology.Step step) {
    List<CompiledTopology.Upstream> inputs =
        step instanceof CompiledTopology.TimerStep timers
            ? timers.inputs().stream()
                .map(it -> new CompiledTopology.Upstream("", it, timers.shiftMs()))
                .toList()
            : ((CompiledTopology.Repartition) step)
                .upstream().stream().filter(it -> it.topic().isEmpty()).toList();
    return new Formula(
        names.indexOf(step.name()),
        inputs.stream().mapToInt(it -> names.indexOf(it.watermark())).toArray(),
        inputs.stream().mapToLong(CompiledTopology.Upstream::delayMs).toArray());
  }

  /**
   * Subtracts a delay from a watermark. Returns an unknown ({@code NO_TIME}) or unlimited ({@code
   * Long.MAX_VALUE}) watermark unchanged.
   */
  static long before(long watermarkMs, long delayMs) {
    return watermarkMs == ActiveTask.NO_TIME || watermarkMs == Long.MAX_VALUE
        ? watermarkMs
        : watermarkMs - delayMs;
  }

  /** Discards the timeline, and begins again at a checkpoint. */
  void restart(Checkpoint from) {
    long[] floorsMs =
        names.stream()
            .mapToLong(it -> from.watermarksMs().getOrDefault(it, ActiveTask.NO_TIME))
            .toArray();
    long[] unknown = new long[names.size()];
    Arrays.fill(unknown, ActiveTask.NO_TIME);
    checkpoint = from;
    end = from.stamp();
    segments.clear();
    segments.add(new Segment(end, floorsMs, unknown, ActiveTask.NO_TIME));
    cachedStamp = end;
    cached = floorsMs;
  }

  /** Returns the last stamp whose watermarks are known. */
  long end() {
    return end;
  }

  /**
   * Extends the timeline to the stamp {@code last}, with the given limits from {@code first} on.
   * {@code first} is either the current {@link #end} or the stamp after it. In the first case, the
   * watermarks at that stamp can rise, but never fall.
   */
  void append(long first, long last, long[] limitsMs, long maxArrivalMs) {
    Segment previous = segments.get(segments.size() - 1);
    // Extend the last segment if possible. The timeline is not trimmed while a partition is parked,
    // so it must not grow merely because time passes.
    Segment segment =
        canExtend(previous, limitsMs, maxArrivalMs)
            ? new Segment(previous.start(), previous.floorsMs(), limitsMs, maxArrivalMs)
            : new Segment(first, at(end), limitsMs, maxArrivalMs);
    if (previous.start() == segment.start()) {
      segments.remove(segments.size() - 1);
    }
    segments.add(segment);
    end = last;
    cachedStamp = last;
    cached = evaluate(segment, last);
  }

  /**
   * Whether the last segment can be extended instead of adding a new one. That is possible if the
   * new limits would not change any watermark that the segment already covers.
   */
  private boolean canExtend(Segment last, long[] limitsMs, long maxArrivalMs) {
    long endMs = ArrivalPosition.toMs(end);
    return Arrays.equals(last.limitsMs(), limitsMs)
        && Math.min(endMs, last.maxArrivalMs()) == Math.min(endMs, maxArrivalMs);
  }

  int segmentCount() {
    return segments.size();
  }

  /**
   * Returns the watermarks at a stamp, or at the nearest stamp that is known. The array must not be
   * modified.
   */
  long[] at(long stamp) {
    long known = Math.min(stamp, end);
    if (known != cachedStamp) {
      int segment = lastSegment(it -> segments.get(it).start() <= known);
      cached = segment < 0 ? segments.get(0).floorsMs() : evaluate(segments.get(segment), known);
      cachedStamp = known;
    }
    return cached;
  }

  private long[] evaluate(Segment segment, long stamp) {
    long arrivalMs = Math.min(ArrivalPosition.toMs(stamp), segment.maxArrivalMs());
    long[] watermarksMs = segment.floorsMs().clone();
    for (Formula formula : formulas) {
      long limitMs = segment.limitsMs()[formula.index()];
      long lowestMs = limitMs == Long.MAX_VALUE ? limitMs : Math.min(limitMs, arrivalMs);
      for (int i = 0; i < formula.inputs().length; i++) {
        lowestMs =
            Math.min(lowestMs, before(watermarksMs[formula.inputs()[i]], formula.delaysMs()[i]));
      }
      if (lowestMs != Long.MAX_VALUE) {
        watermarksMs[formula.index()] = Math.max(watermarksMs[formula.index()], lowestMs);
      }
    }
    return watermarksMs;
  }

  /**
   * Returns the stamp of a timer: the last stamp at which the watermark is below the due time. The
   * timer's results get this stamp, so they are not late in later steps. Returns {@link
   * ArrivalPosition#UNLIMITED} if the timer is not yet due at the timeline's last known stamp.
   */
  long stampOfTimer(int watermark, long dueMs) {
    if (dueMs == ActiveTask.NO_TIME) {
      return ArrivalPosition.NONE;
    }
    if (at(end)[watermark] < dueMs) {
      return ArrivalPosition.UNLIMITED;
    }
    int index = lastSegment(it -> segments.get(it).floorsMs()[watermark] < dueMs);
    Segment segment = segments.get(Math.max(0, index));
    long first = Math.max(segment.start(), ArrivalPosition.NONE + 2);
    if (evaluate(segment, first)[watermark] >= dueMs) {
      return first - 1;
    }
    long last = index + 1 < segments.size() ? segments.get(index + 1).start() : end;
    long notDueMs = ArrivalPosition.toMs(first);
    long dueAtMs = ArrivalPosition.toMs(last) + 1;
    while (dueAtMs - notDueMs > 1) {
      long middleMs = notDueMs + (dueAtMs - notDueMs) / 2;
      if (evaluate(segment, ArrivalPosition.stampOf(middleMs))[watermark] >= dueMs) {
        dueAtMs = middleMs;
      } else {
        notDueMs = middleMs;
      }
    }
    return Math.min(ArrivalPosition.stampOf(dueAtMs), last) - 1;
  }

  /**
   * Returns the index of the last segment that passes a test, or -1 if none does. Uses binary
   * search, so all segments that pass must precede all that fail.
   */
  private int lastSegment(IntPredicate test) {
    int passes = -1;
    int fails = segments.size();
    while (fails - passes > 1) {
      int middle = (passes + fails) >>> 1;
      if (test.test(middle)) {
        passes = middle;
      } else {
        fails = middle;
      }
    }
    return passes;
  }

  /**
   * Discards the timeline before a stamp up to which all partitions have processed their events and
   * timers. Returns the newest checkpoint.
   *
   * @param processedEvents supplies the {@link Checkpoint#processedEvents} of a new checkpoint
   */
  Checkpoint trim(long processedBefore, long firstArrivalMs, Supplier<List<Long>> processedEvents) {
    long stamp = Math.min(processedBefore, end);
    if (stamp > checkpoint.stamp()) {
      Map<String, Long> byName = new HashMap<>();
      formulas.forEach(it -> byName.put(names.get(it.index()), at(stamp)[it.index()]));
      checkpoint =
          new Checkpoint(stamp, firstArrivalMs, byName, Checkpoint.encode(processedEvents.get()));
      segments.subList(0, Math.max(0, lastSegment(it -> segments.get(it).start() < stamp))).clear();
    }
    return checkpoint;
  }
}
