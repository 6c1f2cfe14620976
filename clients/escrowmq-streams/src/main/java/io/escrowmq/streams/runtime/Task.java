package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * A task that this instance owns. Used only by its task runner's thread, except for {@link #status}.
 */
final class Task {
  /**
   * The value of a watermark that has not been set yet.
   */
  static final long NO_TIME = Long.MIN_VALUE;

  /**
   * The inputs by topic or step. In each list, the task's own broker comes first.
   */
  final Map<String, List<Input>> inputs = new LinkedHashMap<>();

  final Map<Store, StorePart> stores = new HashMap<>();

  /**
   * For each table, the arrival time up to which its messages have been applied here.
   */
  final Map<String, Long> tablesRead = new HashMap<>();

  Standing now;

  private final Program program;
  private final boolean beganEmpty;
  private Standing beforeCycle;

  /**
   * The last row that was put into a commit.
   */
  private TaskRow row;

  private volatile TaskRow committed;
  private volatile long lag;

  /**
   * The fields of the task's row that a batch changes, apart from the positions.
   */
  static final class Standing {
    long[] watermarks;
    long activeMs;
    long events;
    long late;
    long failed;
    TaskRow.@Nullable Stop stop;
    String skip = "";

    /**
     * True if the task must be included in the commit.
     */
    boolean changed;

    private Standing(long[] watermarks) {
      this.watermarks = watermarks;
    }

    private Standing copy() {
      Standing copy = new Standing(watermarks.clone());
      copy.activeMs = activeMs;
      copy.events = events;
      copy.late = late;
      copy.failed = failed;
      copy.stop = stop;
      copy.skip = skip;
      return copy;
    }
  }

  /**
   * {@code brokers} lists the task's own broker first.
   */
  Task(TaskRow row, Program program, List<String> brokers) {
    this.row = row;
    this.committed = row;
    this.program = program;
    this.beganEmpty = row.size().rows() == 0;
    now =
        new Standing(
            program.watermarks().stream()
                .mapToLong(it -> row.progress().watermarks().getOrDefault(it, NO_TIME))
                .toArray());
    now.activeMs = row.progress().activeMs();
    now.events = row.counts().events();
    now.late = row.counts().late();
    now.failed = row.counts().failed();
    now.stop = row.stop().orElse(null);
    now.skip = row.skip();
    beforeCycle = now;
    if (row.name().isPartition()) {
      program.handOvers().forEach(step -> read(step.name(), brokers));
    } else {
      read(row.name().topic(), brokers.subList(0, 1));
    }
  }

  private void read(String name, List<String> brokers) {
    inputs.put(
        name,
        brokers.stream()
            .map(broker -> new Input.Source(this, broker, name))
            .map(source -> new Input(source, row.progress().position(source.key())))
            .toList());
  }

  TaskName name() {
    return row.name();
  }

  Take.Held held() {
    return Take.Held.of(row);
  }

  Take.Held heldAsCommitted() {
    return Take.Held.of(committed);
  }

  /**
   * Returns a broker for which the row has a position but that is not in the given set.
   */
  static Optional<String> missingBroker(TaskRow row, Set<String> brokers) {
    return row.progress().positions().keySet().stream()
        .filter(input -> !input.equals(TaskRow.SOURCE))
        .map(input -> input.substring(input.indexOf('/') + 1))
        .filter(broker -> !brokers.contains(broker))
        .findFirst();
  }

  boolean isParked() {
    return now.stop != null;
  }

  List<Input> inputsOf(String name) {
    return requireNonNull(inputs.get(name));
  }

  StorePart part(Store store) {
    StorePart part = stores.get(store);
    if (part == null) {
      part = new StorePart(store, this, beganEmpty);
      stores.put(store, part);
    }
    return part;
  }

  /**
   * Advances a watermark. A watermark never moves backward.
   */
  void advance(int watermark, long timeMs) {
    now.watermarks[watermark] = Math.max(now.watermarks[watermark], timeMs);
  }

  /**
   * Whether any watermark is ahead of its value in the row.
   */
  boolean hasAdvanced() {
    for (int i = 0; i < now.watermarks.length; i++) {
      if (now.watermarks[i]
          > row.progress().watermarks().getOrDefault(program.watermarks().get(i), NO_TIME)) {
        return true;
      }
    }
    return false;
  }

  void beginCycle() {
    beforeCycle = now.copy();
  }

  void undoCycle() {
    now = beforeCycle;
  }

  /**
   * Returns the task's row after the batch. Entries of steps that no longer exist are preserved.
   */
  TaskRow nextRow() {
    Map<String, Long> positions = new HashMap<>(row.progress().positions());
    for (List<Input> queues : inputs.values()) {
      for (Input input : queues) {
        if (input.position() > 0 || !positions.isEmpty()) {
          positions.put(input.source.key(), input.position());
        }
      }
    }
    Map<String, Long> watermarks = new HashMap<>(row.progress().watermarks());
    for (int i = 0; i < now.watermarks.length; i++) {
      if (now.watermarks[i] != NO_TIME) {
        watermarks.put(program.watermarks().get(i), now.watermarks[i]);
      }
    }
    now.changed = false;
    row =
        new TaskRow(
            row.name(),
            row.epoch(),
            row.commit() + 1,
            new TaskRow.Progress(positions, watermarks, now.activeMs),
            new TaskRow.Counts(now.events, now.late, now.failed),
            row.size(),
            Optional.ofNullable(now.stop),
            now.skip);
    return row;
  }

  void committed(TaskRow stored) {
    committed = stored;
    inputs.values().forEach(queues -> queues.forEach(input -> input.committed(stored)));
    countLag();
  }

  void countLag() {
    long sum = 0;
    for (List<Input> queues : inputs.values()) {
      for (Input input : queues) {
        sum += input.lag();
      }
    }
    lag = sum;
  }

  /**
   * Safe to call from any thread.
   */
  Instance.TaskStatus status(String broker, Duration commitTime) {
    return new Instance.TaskStatus(broker, committed, lag, commitTime);
  }
}
