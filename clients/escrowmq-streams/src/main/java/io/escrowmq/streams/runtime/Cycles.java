package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Builds a task runner's commit batches from the events that its tasks have buffered. Not thread-safe.
 */
final class Cycles {
  /**
   * While events arrive, the interval at which partitions commit watermarks that other task runners wait for.
   */
  private static final long TELL_MS = 1_000;

  /**
   * The same interval while only the clock advances the watermarks. It is longer because each update is a write.
   */
  private static final long TELL_IDLE_MS = 10_000;

  private final Lane.World world;
  private final Routing routing;
  private final Poisons poisons;
  private final Memory memory;
  private final Pace pace = new Pace();
  private Share share = new Share(List.of(), List.of(), List.of(), List.of(), false);
  private long number;
  private long toldMs;
  private long workedMs = Long.MIN_VALUE / 2;
  private boolean holding;

  /**
   * The tasks of the task runner.
   * @param sources the inputs of the tasks that read topics
   * @param queues the inputs of the partitions
   * @param tellsTime whether partitions wait for the watermarks of other partitions
   */
  private record Share(
      List<Task> tasks,
      List<Task> partitions,
      List<Input> sources,
      List<Input> queues,
      boolean tellsTime) {}

  Cycles(Lane.World world) {
    this.world = world;
    this.routing = new Routing(world.program(), world.layout().partitions());
    this.poisons = new Poisons(world.settings(), world.program().application());
    this.memory =
        new Memory(world::stored, () -> world.settings().memoryBytes() / world.brokers().size());
  }

  void serve(Collection<Task> tasks) {
    List<Task> partitions = tasks.stream().filter(it -> it.name().isPartition()).toList();
    List<Task> sources = tasks.stream().filter(it -> !it.name().isPartition()).toList();

    share =
        new Share(
            List.copyOf(tasks),
            partitions,
            inputsOf(sources),
            inputsOf(partitions),
            world.program().passesTimeOn());
    routing.serve(tasks);
    pace.beginSlowly();
    memory.wantNothing();
  }

  private static List<Input> inputsOf(List<Task> tasks) {
    return tasks.stream().flatMap(it -> it.inputs.values().stream()).flatMap(List::stream).toList();
  }

  /**
   * Returns the number of the last batch.
   */
  long number() {
    return number;
  }

  /**
   * Whether the last batch paused the sources.
   */
  boolean isHolding() {
    return holding;
  }

  /**
   * Whether enough events are buffered that waiting would not make the next batch larger.
   */
  boolean isFull() {
    int events = 0;
    for (Input input : share.sources()) {
      events += input.source.task().isParked() ? 0 : input.available();
    }
    for (Input input : share.queues()) {
      events += input.source.task().isParked() ? 0 : input.available();
    }
    return events >= Pace.MOST;
  }

  /**
   * Returns the stores whose next timers must be loaded.
   */
  List<StorePart> lackingTimers() {
    List<StorePart> parts = new ArrayList<>(0);
    for (Program.Step step : world.program().steps()) {
      if (step instanceof Program.Timed timed) {
        share.partitions().stream()
            .map(it -> it.part(timed.store()))
            .filter(it -> it.timers.needsPage())
            .forEach(parts::add);
      }
    }
    return parts;
  }

  Memory memory() {
    return memory;
  }

  /**
   * Builds the next commit, or returns empty if there is no work. The in-memory state already reflects the commit.
   * @param newest the latest watermarks from the task runner's own broker
   * @param refill adds newly fetched events to the inputs, and returns the latest watermarks from that broker
   */
  Optional<Commit> next(News newest, Supplier<News> refill, long committedCycle) {
    News home = newest;
    while (true) {
      memory.shrink(share.partitions(), committedCycle);
      Cycle cycle = new Cycle(++number, pace.isSingle(), home.nowMs(), world, routing);
      share.tasks().forEach(Task::beginCycle);
      try {
        return run(cycle, home, refill);
      } catch (Cycle.Again again) {
        undo(cycle);
        home = refill.get();
        if (again.step.isEmpty()) {
          pace.overflowed();
        } else {
          routing.detour(again.step);
        }
      }
    }
  }

  private void undo(Cycle cycle) {
    cycle.state.undoCycle();
    memory.wantNothing();
    share.tasks().forEach(Task::undoCycle);
    Stream.concat(share.sources().stream(), share.queues().stream()).forEach(Input::undoCycle);
  }

  private Optional<Commit> run(Cycle cycle, News first, Supplier<News> refill) {
    News home = first;
    long beganMs = world.steadyMs().getAsLong();
    holding = routing.plan(!cycle.single);
    long nowMs = beganMs;
    int taken = 0;
    boolean more = true;
    while (more) {
      double fill = cycle.fill();
      long roundMs = world.steadyMs().getAsLong();
      int events = round(cycle, home);
      taken += events;
      nowMs = world.steadyMs().getAsLong();
      more =
          !cycle.single
              && events >= pace.events() / 2
              && pace.hasRoom(cycle.fill(), nowMs - beganMs);
      pace.done(events, cycle.fill() - fill, nowMs - roundMs);
      if (more) {
        home = refill.get();
        cycle.nowMs = home.nowMs();
      }
    }
    finish(cycle, share.sources());
    finish(cycle, share.queues());
    tellTime(taken > 0, nowMs);
    Optional<Commit> commit = cycle.seal(share.tasks());
    commit.ifPresent(unused -> pace.committed());
    return commit;
  }

  /**
   * Runs some events through all steps. Returns the number of events and timers taken.
   */
  private int round(Cycle cycle, News home) {
    // Due timers take priority because they delete state, which would grow without bound if they
    // fell behind the events.
    int taken = allow(!cycle.single && routing.hasDueTimers() ? 0 : pace.events());
    SourceRun sources = new SourceRun(world, cycle, routing, poisons);
    share.sources().forEach(sources::run);
    PartitionRun partitions =
        new PartitionRun(world, cycle, routing, poisons, memory, share.partitions());
    int timers = 0;
    for (Program.Step step :
        share.partitions().isEmpty() ? List.<Program.Step>of() : world.program().steps()) {
      if (step instanceof Program.HandOver handOver) {
        partitions.run(handOver, new Watermarks(share.tasks(), world.program(), routing, home));
      } else if (step instanceof Program.Timed timed) {
        timers +=
            partitions.run(
                timed, Math.max((pace.events() + 1) / 2, pace.events() - taken) - timers);
      }
    }
    return taken + timers;
  }

  /**
   * Allots events to the inputs and returns the number allotted. Repartitioned events go first, so that their queues do not grow.
   */
  private int allow(int events) {
    share.sources().forEach(it -> it.allowed = 0);
    share.queues().forEach(it -> it.allowed = 0);
    int forSources = events / 4;
    int left = forSources + Pace.allow(share.queues(), events - forSources, number);
    List<Input> sources =
        holding ? share.sources().stream().filter(this::isOfTable).toList() : share.sources();
    return events - Pace.allow(sources, left, number);
  }

  private boolean isOfTable(Input input) {
    Program.Source source = world.program().sources().get(input.source.name());
    return source != null && source.isTable();
  }

  private void finish(Cycle cycle, List<Input> inputs) {
    for (Input input : inputs) {

      input.dropTaken();
      if (input.bounds.gap
          && input.peek(0) == null
          && !input.source.task().isParked()
          && cycle.fill() < 0.9) {
        gap(input);
        cycle.changed(input.source.task());
      }
    }
  }

  /**
   * Handles a gap in the offsets. Offsets are contiguous, so messages are missing and results would be wrong without them.
   */
  private void gap(Input input) {
    Task task = input.source.task();
    String origin = "offset " + input.position() + " of " + input.source;
    if (task.now.skip.equals(origin)) {
      task.now.skip = "";
      input.skipGap();
      return;
    }
    String why =
        "the queue begins at offset %s and ends before %s: messages were deleted before they were read, or the store is an older one"
            .formatted(input.bounds.first, input.bounds.end);
    poisons.park(
        task, origin, new Cycle.Failure(input.source.name(), new NoSuchElementException(why)));
  }

  private void tellTime(boolean worked, long nowMs) {
    workedMs = worked ? nowMs : workedMs;
    if (share.tellsTime()
        && nowMs - toldMs >= (nowMs - workedMs < TELL_IDLE_MS ? TELL_MS : TELL_IDLE_MS)
        && isWaitedFor()) {
      toldMs = nowMs;
      share.partitions().stream()
          .filter(Task::hasAdvanced)
          .forEach(task -> task.now.changed = true);
    }
  }

  /**
   * Returns true unless all events between partitions are passed in memory.
   */
  private boolean isWaitedFor() {
    return world.program().handOvers().stream()
        .anyMatch(step ->
            IntStream.range(0, world.layout().partitions())
                .anyMatch(it -> !routing.isDirect(step.name(), it)));
  }
}
