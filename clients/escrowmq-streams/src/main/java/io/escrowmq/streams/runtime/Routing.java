package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Chooses how an event reaches its partition. The event is passed in memory if this task runner owns the partition and none of its earlier events are still in the queue; otherwise it goes through the queue. Not thread-safe.
 */
final class Routing {
  /**
   * The maximum number of batches for which sources pause until the queues are drained, so that events can be passed in memory again.
   */
  private static final int MOST_HELD = 8;

  /**
   * The number of batches until the next attempt, if the pause was in vain or passing events in memory failed.
   */
  private static final int DETOUR = 64;

  private final Map<String, Program.HandOver> steps = new HashMap<>();
  private final Map<String, boolean[]> direct = new HashMap<>();
  private final Map<String, Long> detourUntil = new HashMap<>();
  private final Map<Store, int[]> awaited = new HashMap<>();
  private final @Nullable Task[] partitions;
  private long round;
  private long holdFrom;
  private int held;

  Routing(Program program, int partitionCount) {
    partitions = new Task[partitionCount];
    for (Program.HandOver step : program.handOvers()) {
      steps.put(step.name(), step);
      direct.put(step.name(), new boolean[partitionCount]);
    }
    for (Program.Step step : program.steps()) {
      if (step instanceof Program.Timed timed) {
        awaited.put(
            timed.store(),
            timed.inputs().stream().mapToInt(program.watermarks()::indexOf).toArray());
      }
    }
  }

  void serve(Collection<Task> tasks) {
    Arrays.fill(partitions, null);
    tasks.stream()
        .filter(it -> it.name().isPartition())
        .forEach(it -> partitions[it.name().number()] = it);
  }

  Program.HandOver step(String name) {
    Program.HandOver step = steps.get(name);
    if (step == null) {
      throw new IllegalArgumentException("the topology has no step " + name);
    }
    return step;
  }

  /**
   * Returns the lowest watermark of all inputs of a store.
   */
  long reached(Task task, Store store) {
    long time = Long.MAX_VALUE;
    for (int watermark : requireNonNull(awaited.get(store))) {
      time = Math.min(time, task.now.watermarks[watermark]);
    }
    return time;
  }

  /**
   * Whether a running partition has timers that are due.
   */
  boolean hasDueTimers() {
    for (Store store : awaited.keySet()) {
      for (Task task : partitions) {
        if (task != null
            && !task.isParked()
            && task.part(store).timers.firstDueMs() <= reached(task, store)) {
          return true;
        }
      }
    }
    return false;
  }

  Task owner(Key key) {
    return requireNonNull(partitions[key.partition(partitions.length)]);
  }

  /**
   * Returns the step's queue on this broker, if this task runner reads it.
   */
  Optional<Input> ownInput(String step, int partition) {
    return Optional.ofNullable(partitions[partition]).map(task -> task.inputsOf(step).get(0));
  }

  boolean isDirect(String step, int partition) {
    return requireNonNull(direct.get(step))[partition];
  }

  void detour(String step) {
    detourUntil.put(step, round + DETOUR);
  }

  /**
   * Chooses the routes for a batch.
   * @return true if the sources must pause
   */
  boolean plan(boolean useMemory) {
    round++;
    boolean behind = false;
    for (Map.Entry<String, boolean[]> step : direct.entrySet()) {
      boolean wanted = useMemory && detourUntil.getOrDefault(step.getKey(), 0L) <= round;
      behind |= plan(step.getKey(), step.getValue(), wanted);
    }
    held = behind && round >= holdFrom ? held + 1 : 0;
    if (held > MOST_HELD) {
      holdFrom = round + DETOUR;
      held = 0;
    }
    return held > 0;
  }

  private boolean plan(String step, boolean[] ways, boolean wanted) {
    boolean behind = false;
    for (int i = 0; i < ways.length; i++) {
      Task task = partitions[i];
      boolean possible = wanted && task != null && !task.isParked();
      ways[i] = possible && requireNonNull(task).inputsOf(step).get(0).hasCaughtUp();
      behind |= possible && !ways[i];
    }
    return behind;
  }
}
