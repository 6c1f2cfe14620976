package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The part of a batch in which partitions process the events of one step, or fire the due timers of one store. Missing state is first loaded in bulk. Not thread-safe.
 */
record PartitionRun(
    Lane.World world,
    Cycle cycle,
    Routing routing,
    Poisons poisons,
    Memory memory,
    List<Task> partitions) {

  /**
   * The number of events whose state is prefetched into the CPU cache together.
   */
  private static final int LOOKED_AHEAD = 128;

  private record Arrived(Task task, @Nullable Input input, Handed event) {}

  void run(Program.HandOver step, Watermarks watermarks) {
    List<Arrived> events = new ArrayList<>();
    for (Task task : partitions) {
      for (Input input : task.inputsOf(step.name())) {
        addQueued(step, input, events);
      }
    }
    for (Handed event : cycle.handedTo(step.name())) {
      Task task = routing.owner(event.key());
      if (task.isParked() || waitsForTable(step, task, event.arrivedMs())) {
        throw new Cycle.Again(step.name());
      }
      events.add(new Arrived(task, null, event));
    }
    for (Store store : step.stores()) {
      events.forEach(it -> memory.want(it.task().part(store), it.event().key()));
    }
    memory.load(!cycle.single);
    for (int from = 0; from < events.size(); from += LOOKED_AHEAD) {
      List<Arrived> next = events.subList(from, Math.min(events.size(), from + LOOKED_AHEAD));
      step.stores().forEach(store -> lookAhead(store, next));
      next.forEach(it -> take(step, it));
    }
    advance(step, watermarks);
  }

  /**
   * Prefetches the events' state into the CPU cache. On its own, each event would stall on about ten memory accesses; in these short loops the stalls overlap. In {@code ./mq bench streams} this saves a third of the time that partitions take.
   */
  private static void lookAhead(Store store, List<Arrived> events) {
    @Nullable KeyState[] states = new KeyState[events.size()];
    for (int i = 0; i < states.length; i++) {
      states[i] = events.get(i).task().part(store).find(events.get(i).event().key());
    }
    for (KeyState state : states) {
      if (state != null) {
        state.lookAtValue();
      }
    }
    for (KeyState state : states) {
      if (state != null) {
        state.lookAtChanges();
      }
    }
  }

  private void addQueued(Program.HandOver step, Input input, List<Arrived> events) {
    Task task = input.source.task();
    input.blocked = false;
    for (int i = 0; !task.isParked() && i <= input.allowed; i++) {
      ReadEvents.Event event = input.peek(i);
      if (event == null) {
        return;
      }
      long arrivedMs = Math.min(event.storedMs(), input.bounds.answeredMs);
      if (waitsForTable(step, task, arrivedMs)) {
        input.blocked = true;
        return;
      }
      if (i < input.allowed) {
        events.add(new Arrived(task, input, Handed.of(event, arrivedMs)));
      }
    }
  }

  private static boolean waitsForTable(Program.HandOver step, Task task, long arrivedMs) {
    for (int i = 0; i < step.tables().size(); i++) {
      if (task.tablesRead.getOrDefault(step.tables().get(i), Task.NO_TIME) < arrivedMs) {
        return true;
      }
    }
    return false;
  }

  private void take(Program.HandOver step, Arrived arrived) {
    Task task = arrived.task();
    Handed event = arrived.event();
    Input input = arrived.input();
    Cycle.Failure failure = null;
    if (!task.isParked()) {
      failure =
          cycle.attempt(
              () ->
                  new Work(
                          cycle,
                          task,
                          event.origin(),
                          event.timeMs(),
                          event.arrivedMs(),
                          step.name())
                      .about(event.key()),
              work -> step.sink().accept(event.value(step), work));
    }
    boolean taken =
        !task.isParked()
            && (failure == null
                || poisons.giveUp(
                    cycle,
                    task,
                    event.origin().toString(),
                    failure,
                    cause -> letter(step, event, cause),
                    0));
    if (taken) {
      task.now.events++;
      if (input != null) {
        input.taken++;
      }
    } else if (input == null) {
      throw new Cycle.Again(step.name()); // the event needs a place in a queue, where it can wait
    } else if (failure != null) {
      poisons.park(task, event.origin().toString(), failure);
    }
    cycle.changed(task);
  }

  private Optional<Commit.Letter> letter(Program.HandOver step, Handed event, String cause) {
    try {
      return Optional.of(event.bytes(step))
          .filter(body -> body.length <= Math.min(world.mostBodyBytes(), Cycle.EVENT_BYTES))
          .map(body ->
              new Commit.Letter(
                  event.origin().task(), event.origin().number(), event.route(step), body, cause));
    } catch (RuntimeException unwritable) {
      // When the event is sent through the queue, it fails for this same reason in the task that
      // produced it.
      throw new Cycle.Again(step.name());
    }
  }

  private void advance(Program.HandOver step, Watermarks watermarks) {
    int watermark = cycle.watermarkOf(step.name());
    List<Program.Upstream> table = List.of(new Program.Upstream(step.table(), TaskRow.ARRIVAL, 0));
    for (Task task : partitions) {
      if (!step.upstream().isEmpty() && !task.isParked()) {
        task.advance(watermark, watermarks.reached(task, step.name(), step.upstream()));
      }
      if (!step.table().isEmpty() && !task.isParked()) {
        task.tablesRead.put(step.name(), watermarks.reached(task, step.name(), table));
      }
    }
  }

  /**
   * Fires at most {@code most} timers, and returns the number fired.
   */
  int run(Program.Timed step, int most) {

    int wanted = 0;
    for (Task task : partitions) {
      StorePart part = task.part(step.store());
      long untilMs = routing.reached(task, step.store());
      for (Timers.Timer timer : part.timers.earliest()) {
        if (task.isParked() || timer.dueMs() > untilMs || wanted++ >= most) {
          break;
        }
        memory.want(part, timer.key());
      }
    }
    memory.load(!cycle.single);
    int taken = 0;
    for (Task task : partitions) {
      taken +=
          fire(step, task.part(step.store()), routing.reached(task, step.store()), most - taken);
    }
    return taken;
  }

  private int fire(Program.Timed step, StorePart part, long untilMs, int most) {
    int taken = 0;
    while (taken < most && !part.task.isParked() && !part.timers.earliest().isEmpty()) {
      Timers.Timer timer = part.timers.earliest().first();
      if (timer.dueMs() > untilMs || part.lacks(timer.key())) {
        break;
      }
      fire(step, part, timer);
      taken++;
    }
    long firstDueMs = part.timers.firstDueMs();
    if (firstDueMs != Long.MIN_VALUE) {
      part.task.advance(cycle.watermarkOf(step.name()), Math.min(untilMs, firstDueMs - 1));
    }
    return taken;
  }

  private void fire(Program.Timed step, StorePart part, Timers.Timer timer) {
    Task task = part.task;
    Handed.Origin origin = new Handed.Origin(task.name(), world.home(), timer.dueMs());
    Supplier<Work> fresh =
        () ->
            new Work(cycle, task, origin, timer.dueMs(), cycle.nowMs, step.name())
                .about(timer.key());
    Cycle.Failure failure =
        cycle.attempt(fresh, work -> step.sink().accept(work.state(step.store()), work));
    if (failure != null
        && poisons.giveUp(cycle, task, origin.toString(), failure, cause -> Optional.empty(), 0)) {
      failure = cycle.attempt(fresh, work -> step.drop().accept(work.state(step.store()), work));
    }
    if (failure != null) {
      poisons.park(task, origin.toString(), failure);
    }
    cycle.changed(task);
  }
}
