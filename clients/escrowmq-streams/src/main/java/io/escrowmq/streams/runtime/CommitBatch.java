package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.StreamLimits;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The work that a runner's tasks do between two commits. A failed event leaves no changes behind,
 * and the whole batch can be rolled back. Not thread-safe.
 */
final class CommitBatch {
  /** The per-event limits, chosen so that one event and one timer always fit into a commit. */
  static final int MAX_EVENT_CHANGES = 1_900;

  static final int MAX_EVENT_BYTES = StreamLimits.COMMIT_BYTES / 2 - (16 << 10);

  /**
   * The part of a commit's capacity, in rows, that is reserved for tasks that have processed no
   * event and only store their new watermarks.
   */
  private static final int SPARE_CHANGES = 150;

  private static final int MAX_IN_MEMORY_EVENTS = 200_000;
  private static final int MAX_ATTEMPTS = 3;

  final long number;

  /** True if the batch takes at most one event and one timer. */
  final boolean single;

  /**
   * The broker's time in its last response, or this instance's time if the broker's clock is too
   * far ahead; see {@link InstanceSettings#trustedMs}.
   */
  long nowMs;

  final ResultSlice slice = new ResultSlice();

  final StateChanges state;
  final OutputBuffer outputBuffer;

  private final TaskRunner.RunnerContext runnerContext;
  final RepartitionRouter repartitionRouter;
  private final Map<String, List<RepartitionedEvent>> inMemory = new HashMap<>();
  private final List<Map.Entry<String, RepartitionedEvent>> currentEventOutputs = new ArrayList<>();

  private int inMemoryEvents;
  private int changedTasks;

  /** Signals that the batch must be rolled back and rerun with different parameters. */
  static final class RerunException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * The step whose events the rerun must send through the broker's repartition queues instead of
     * memory. Empty if the batch must be rerun because it was too large.
     */
    final String step;

    RerunException(String step) {
      super(null, null, false, false);
      this.step = step;
    }
  }

  /** The reason why an event cannot be processed. */
  record Failure(String step, Throwable cause) {}

  CommitBatch(
      long number,
      boolean single,
      long nowMs,
      TaskRunner.RunnerContext runnerContext,
      RepartitionRouter repartitionRouter) {
    this.number = number;
    this.single = single;
    this.nowMs = nowMs;

    this.runnerContext = runnerContext;
    this.repartitionRouter = repartitionRouter;
    this.state = new StateChanges(number);
    this.outputBuffer = new OutputBuffer(runnerContext.limits());
  }

  int watermarkOf(String step) {
    return runnerContext.topology().watermarks().indexOf(step);
  }

  /** Sends an event to its partition. Returns true if the event is passed in memory. */
  boolean repartition(String step, RepartitionedEvent event) {
    int partition = event.key().partition(runnerContext.layout().partitions());
    if (repartitionRouter.isDirect(step, partition)) {
      currentEventOutputs.add(Map.entry(step, event));
      return true;
    }
    outputBuffer.add(
        new Commit.Output(
            step,
            true,
            partition,
            "",
            event.timeMs(),
            event.body(repartitionRouter.step(step), runnerContext.topology().ordered())));
    repartitionRouter.ownInput(step, partition).ifPresent(it -> it.writtenIn(number));
    return false;
  }

  /**
   * Checks the per-event limits after a result of the current input message was added. If they are
   * exceeded, removes that result again; a later commit will contain it. See {@link ResultSlice}.
   */
  void cutSlice(boolean inMemoryResult) {
    if (isEventTooLarge() && slice.cutBeforeLast()) {
      if (inMemoryResult) {
        currentEventOutputs.remove(currentEventOutputs.size() - 1);
      } else {
        outputBuffer.removeLast();
      }
    }
  }

  /** Removes and returns the events that were repartitioned to a step in memory. */
  List<RepartitionedEvent> drainInMemory(String step) {
    List<RepartitionedEvent> events = Objects.requireNonNullElse(inMemory.remove(step), List.of());
    inMemoryEvents -= events.size();
    return events;
  }

  /**
   * Processes an event or a timer, with up to three attempts.
   *
   * @param fresh creates the context for each attempt
   * @return null on success
   */
  @Nullable Failure attempt(Supplier<ProcessingContext> fresh, Consumer<ProcessingContext> steps) {
    Failure failure = null;
    for (int tries = 0; tries < MAX_ATTEMPTS; tries++) {
      ProcessingContext context = fresh.get();
      try {
        steps.accept(context);
        checkEvent();
        keep(context);
        return null;
      } catch (Exception | AssertionError | StackOverflowError | LinkageError e) {
        // Catch anything that the application's functions throw, including checked exceptions from
        // other JVM languages.
        state.undoEvent();
        outputBuffer.undoEvent();
        currentEventOutputs.clear();
        failure = new Failure(context.step(), e);
      }
    }
    return failure;
  }

  InstanceSettings.PoisonPolicy poisonPolicy() {
    return runnerContext.settings().poisonPolicy();
  }

  /**
   * Runs the stateless steps for one result of the current event, with up to three attempts. A
   * failed attempt leaves no outputs behind.
   *
   * @return null on success
   */
  @Nullable Throwable attemptResult(Runnable steps) {
    OutputBuffer.Savepoint savepoint = outputBuffer.savepoint();
    int repartitioned = currentEventOutputs.size();
    Throwable failure = null;
    for (int tries = 0; tries < MAX_ATTEMPTS; tries++) {
      try {
        steps.run();
        checkEvent();
        return null;
      } catch (Exception | AssertionError | StackOverflowError | LinkageError e) {
        outputBuffer.rollBackTo(savepoint);
        currentEventOutputs.subList(repartitioned, currentEventOutputs.size()).clear();
        failure = e;
      }
    }
    return failure;
  }

  private int eventChanges() {
    return state.eventRows() + outputBuffer.eventCount() + currentEventOutputs.size();
  }

  private long eventBytes() {
    return state.eventBytes() + outputBuffer.eventBytes();
  }

  private boolean isEventTooLarge() {
    return eventChanges() > MAX_EVENT_CHANGES || eventBytes() > MAX_EVENT_BYTES;
  }

  private void checkEvent() {
    if (isEventTooLarge()) {
      throw new IllegalStateException(
          ("a single event produces %s messages and rows with %s bytes, and the limits are"
                  + " %s and %s")
              .formatted(eventChanges(), eventBytes(), MAX_EVENT_CHANGES, MAX_EVENT_BYTES));
    }
  }

  private void keep(ProcessingContext context) {
    context.done();
    state.keepEvent();
    outputBuffer.keepEvent();
    for (int i = 0; i < currentEventOutputs.size(); i++) {
      inMemory
          .computeIfAbsent(currentEventOutputs.get(i).getKey(), step -> new ArrayList<>())
          .add(currentEventOutputs.get(i).getValue());
    }
    inMemoryEvents += currentEventOutputs.size();
    currentEventOutputs.clear();
  }

  /**
   * Marks the task as changed, so that it is included in the commit. Throws {@code RerunException}
   * if the batch no longer fits into one commit.
   */
  void changed(ActiveTask task) {
    changedTasks += task.current.changed ? 0 : 1;
    task.current.changed = true;
    if (usedCapacity() > 1) {
      throw new RerunException("");
    }
  }

  /**
   * Whether a further event or timer may start. Always true for a normal batch, which is rerun with
   * fewer events if it overflows. A {@link #single} batch cannot be made smaller, so it stops when
   * the commit is half full.
   */
  boolean hasRoom() {
    return !single || fill() <= 0.5;
  }

  /**
   * Returns how full the batch is, where 1 is the preferred size of a commit. The value can exceed
   * 1, because a round is not interrupted at that size.
   */
  double fill() {
    // Some brokers accept commits above the standard size. That extra capacity is used only for
    // state rows and table rows, because a longer batch combines more updates of the same row.
    // Other messages are limited to the standard size, because a large commit delays other writes.
    return Math.max(usedCapacity(), (double) outputBuffer.unmerged() / StreamLimits.COMMIT_CHANGES);
  }

  /** Returns the fraction of a commit's capacity that the batch uses. */
  private double usedCapacity() {
    double changes = state.rows() + outputBuffer.count() + Commit.CHANGES_PER_TASK * changedTasks;
    double bytes = (double) (state.bytes() + outputBuffer.bytes());
    return Math.max(
        Math.max(
            changes / (runnerContext.limits().mostChanges() - SPARE_CHANGES),
            bytes / StreamLimits.COMMIT_BYTES),
        (double) inMemoryEvents / MAX_IN_MEMORY_EVENTS);
  }

  private CommitRows stateRows(AssignedTasks assigned) {
    int taskChanges = 0;
    for (ActiveTask task : assigned.tasks()) {

      taskChanges +=
          task.current.changed || task.name().isPartition() ? Commit.CHANGES_PER_TASK : 0;
    }
    CommitRows rows =
        new CommitRows(
            number,
            (long) runnerContext.limits().mostChanges() - taskChanges - outputBuffer.count(),
            StreamLimits.COMMIT_BYTES - outputBuffer.bytes());
    state.writeTo(rows);
    List<StateChangelog> changelogs = assigned.changelogs();
    changelogs.forEach(it -> it.flush(rows));
    changelogs.forEach(it -> it.truncate(rows));
    return rows;
  }

  /** Ends the batch and returns its commit, or empty if nothing changed. */
  Optional<Commit> seal(AssignedTasks assigned) {
    CommitRows rows = stateRows(assigned);
    List<Commit.Task> changed = new ArrayList<>();
    for (ActiveTask task : assigned.tasks()) {
      if (task.current.changed || rows.includes(task)) {
        changed.add(new Commit.Task(task.nextRow(), rows.of(task)));
      }
    }

    return changed.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new Commit(
                runnerContext.application(),
                runnerContext.layout().id(),
                changed,
                outputBuffer.messages(),
                outputBuffer.deadLetters()));
  }

  /**
   * Splits the results of one input message over several commits, if they exceed the limits for one
   * event. The message is processed again for each commit, and each pass keeps only the next range
   * (slice) of its results. This applies only to the steps before the first repartition, which have
   * no state and can therefore be repeated. Not thread-safe.
   */
  static final class ResultSlice {
    /**
     * The maximum number of results of one message. There is a limit because all results are
     * computed again for each slice.
     */
    private static final int MAX_RESULTS = 100_000;

    private long first;
    private long count;

    /** The number of the first result that did not fit, or 0 if all fit. */
    private long end;

    /**
     * Starts a pass over a message. The first {@code sentResults} results are skipped, because
     * earlier commits contain them.
     */
    void begin(long sentResults) {
      first = sentResults;
      count = 0;
      end = 0;
    }

    /** Counts a result, and returns whether it may belong to this slice. */
    boolean includesNext() {
      if (++count > MAX_RESULTS) {
        throw new IllegalStateException(
            "a single message produces more than " + MAX_RESULTS + " results");
      }
      return count > first && end == 0;
    }

    /**
     * Ends the slice before the last result. Returns false, and keeps the result, if it is the
     * slice's only result.
     */
    boolean cutBeforeLast() {
      end = count - first > 1 ? count - 1 : 0;
      return end > 0;
    }

    /**
     * Returns how many of the message's results the next slice must skip, or 0 if no further slice
     * is needed.
     */
    long sentResults() {
      return end;
    }
  }
}
