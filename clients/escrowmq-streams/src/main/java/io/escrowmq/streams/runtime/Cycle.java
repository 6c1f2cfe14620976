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
 * The work that a runner's tasks do between two commits. A failed event leaves no changes behind, and the whole batch can be rolled back. Not thread-safe.
 */
final class Cycle {
  /**
   * The per-event limits, chosen so that one event and one timer always fit into a commit.
   */
  static final int EVENT_CHANGES = 1_900;

  static final int EVENT_BYTES = StreamLimits.COMMIT_BYTES / 2 - (16 << 10);

  /**
   * Reserved for tasks that only report their watermarks.
   */
  private static final int SPARE_CHANGES = 150;

  private static final int MOST_IN_MEMORY = 200_000;
  private static final int TRIES = 3;

  final long number;

  /**
   * True if the batch takes at most one event and one timer.
   */
  final boolean single;

  /**
   * The broker's clock at its last response.
   */
  long nowMs;

  /**
   * No watermark advances beyond this time.
   */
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

  /**
   * Signals that the batch must be rolled back and rerun with different parameters.
   */
  static final class Again extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * The step whose events must go through the repartition queues, or empty if the batch was too large.
     */
    final String step;

    Again(String step) {
      super(null, null, false, false);
      this.step = step;
    }
  }

  /**
   * The reason why an event cannot be processed.
   */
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

  /**
   * Removes and returns the events that were repartitioned to a step in memory.
   */
  List<Handed> handedTo(String step) {
    List<Handed> events = Objects.requireNonNullElse(inMemory.remove(step), List.of());
    handedInMemory -= events.size();
    return events;
  }

  /**
   * Processes an event or a timer, with up to three attempts.
   * @param fresh creates the context for each attempt
   * @return null on success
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
        // Catch anything that the application's functions throw, including checked exceptions from
        // other JVM languages.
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

  /**
   * Marks the task as changed, so that it is included in the commit.
   */
  void changed(Task task) {
    changedTasks += task.now.changed ? 0 : 1;
    task.now.changed = true;
    if (fill() > 1) {
      throw new Again("");
    }
  }

  /**
   * Returns the fraction of a commit's capacity that the batch uses.
   */
  double fill() {
    double changes = state.rows() + outputs.count() + Commit.CHANGES_PER_TASK * changedTasks;
    // A large commit delays other writes, so the extra capacity is only for changes that a long
    // batch can merge.
    double unmerged = outputs.unmerged();
    double bytes = (double) (state.bytes() + outputs.bytes());
    return Math.max(
        Math.max(
            changes / (world.limits().mostChanges() - SPARE_CHANGES),
            bytes / StreamLimits.COMMIT_BYTES),
        Math.max(unmerged / StreamLimits.COMMIT_CHANGES, (double) handedInMemory / MOST_IN_MEMORY));
  }

  /**
   * Ends the batch and returns its commit, or empty if nothing changed.
   */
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
