package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What the tasks of a lane do between two commits. An event that fails leaves nothing behind, and
 * the whole cycle can be taken back. For one thread.
 */
final class Cycle {
  /** One event and one timer fit into a commit whatever they do. */
  static final int EVENT_CHANGES = 1_900;

  static final int EVENT_BYTES = StreamLimits.COMMIT_BYTES / 2 - (16 << 10);

  /** For tasks that only tell their watermarks. */
  private static final int SPARE_CHANGES = 150;

  private static final int MOST_IN_MEMORY = 200_000;
  private static final int TRIES = 3;

  final long number;

  /** True if it takes one event and one timer at most. */
  final boolean single;

  /** The broker's clock when it last answered. */
  long nowMs;

  /** No watermark goes beyond it. */
  final long latestMs;

  final StateChanges state;
  final Outputs outputs;

  private final Lane.World world;
  final Routing routing;
  private final Map<String, List<Handed>> inMemory = new HashMap<>();
  private final List<Map.Entry<String, Handed>> ofEvent = new ArrayList<>();
  private final Set<Input> written = new HashSet<>();
  private int handedInMemory;
  private int changedTasks;

  /** The cycle has to be done again, in another way. */
  static final class Again extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** Whose events are to go through the queues; empty if the cycle was too large. */
    final String step;

    Again(String step) {
      super(null, null, false, false);
      this.step = step;
    }
  }

  /** Why an event cannot be worked on. */
  record Failure(String step, Throwable cause) {}

  Cycle(long number, boolean single, long nowMs, Lane.World world, Routing routing) {
    this.number = number;
    this.single = single;
    this.nowMs = nowMs;
    this.latestMs = world.settings().latestMs();
    this.world = world;
    this.routing = routing;
    this.state = new StateChanges(number);
    this.outputs = new Outputs(world.mostBodyBytes());
  }

  int watermarkOf(String step) {
    return world.program().watermarks().indexOf(step);
  }

  void handOver(String step, Handed event) {
    int partition = event.key().partition(world.layout().partitions());
    if (routing.isDirect(step, partition)) {
      ofEvent.add(Map.entry(step, event));
    } else {
      outputs.add(
          new Commit.Output(
              step, true, partition, "", event.timeMs(), event.body(routing.step(step))));
      routing.ownInput(step, partition).ifPresent(written::add);
    }
  }

  /** Gives out what was handed to a step in memory. */
  List<Handed> handedTo(String step) {
    List<Handed> events = Objects.requireNonNullElse(inMemory.remove(step), List.of());
    handedInMemory -= events.size();
    return events;
  }

  /**
   * Works on an event or a timer, up to three times.
   *
   * @param fresh makes the work for each try
   * @return null if it is done
   */
  @Nullable Failure attempt(Supplier<Work> fresh, Consumer<Work> steps) {
    Failure failure = null;
    for (int tries = 0; tries < TRIES; tries++) {
      Work work = fresh.get();
      try {
        steps.accept(work);
        checkEvent();
        keep(work);
        return null;
      } catch (Exception | AssertionError | StackOverflowError | LinkageError e) {
        // Whatever the application's functions throw; languages without checked exceptions too.
        state.undoEvent();
        outputs.undoEvent();
        ofEvent.clear();
        failure = new Failure(work.step(), e);
      }
    }
    return failure;
  }

  private void checkEvent() {
    int changes = state.eventRows() + outputs.eventCount() + ofEvent.size();
    long bytes = state.eventBytes() + outputs.eventBytes();
    if (changes > EVENT_CHANGES || bytes > EVENT_BYTES) {
      throw new IllegalStateException(
          "one event causes %s messages and rows with %s bytes, and the limits are %s and %s"
              .formatted(changes, bytes, EVENT_CHANGES, EVENT_BYTES));
    }
  }

  private void keep(Work work) {
    work.done();
    state.keepEvent();
    outputs.keepEvent();
    for (int i = 0; i < ofEvent.size(); i++) {
      inMemory
          .computeIfAbsent(ofEvent.get(i).getKey(), step -> new ArrayList<>())
          .add(ofEvent.get(i).getValue());
    }
    handedInMemory += ofEvent.size();
    ofEvent.clear();
  }

  /** The task has done something, and is in the commit. */
  void changed(Task task) {
    changedTasks += task.now.changed ? 0 : 1;
    task.now.changed = true;
    if (fill() > 1) {
      throw new Again("");
    }
  }

  /** How much of a commit it takes. */
  double fill() {
    double changes = state.rows() + outputs.count() + Commit.CHANGES_PER_TASK * changedTasks;
    // A large commit holds others up: it is only for what a long cycle can merge.
    double unmerged = outputs.unmerged();
    double bytes = (double) (state.bytes() + outputs.bytes());
    return Math.max(
        Math.max(
            changes / (world.limits().mostChanges() - SPARE_CHANGES),
            bytes / StreamLimits.COMMIT_BYTES),
        Math.max(unmerged / StreamLimits.COMMIT_CHANGES, (double) handedInMemory / MOST_IN_MEMORY));
  }

  /** Ends it; empty if nothing was done. */
  Optional<Commit> seal(Collection<Task> tasks) {
    Map<Task, List<Commit.Change>> changes = state.byTask();
    List<Commit.Task> changed = new ArrayList<>();
    for (Task task : tasks) {
      if (task.now.changed) {
        changed.add(new Commit.Task(task.nextRow(), changes.getOrDefault(task, List.of())));
      }
    }
    written.forEach(input -> input.writtenIn(number));
    return changed.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Commit(
                world.program().application(),
                world.layout().id(),
                changed,
                outputs.messages(),
                outputs.letters()));
  }
}
