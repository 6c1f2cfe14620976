package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.internal.StoredMessage;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskRow;
import java.nio.ByteBuffer;
import java.util.Base64;
import java.util.Optional;

/**
 * The part of a batch in which source tasks process the messages of topics. Not thread-safe.
 */
record SourceRun(Lane.World world, Cycle cycle, Routing routing, Poisons poisons) {

  void run(Input input) {
    Task task = input.source.task();
    int arrival = cycle.watermarkOf(TaskRow.ARRIVAL);
    for (int left = input.allowed; left > 0 && !task.isParked(); left--) {
      ReadEvents.Event event = requireNonNull(input.peek(0));
      // Cap the arrival time, because a message may have been stored while the clock was ahead.
      long arrivedMs = Math.min(event.storedMs(), cycle.nowMs);
      if (take(
          task, event, new Handed.Origin(task.name(), world.home(), input.position()), arrivedMs)) {
        input.taken++;
        task.now.events++;
        if (arrival >= 0) {
          task.now.watermarks[arrival] = arrivedMs - 1;
        }
      }
      cycle.changed(task);
    }
  }

  private boolean take(Task task, ReadEvents.Event event, Handed.Origin origin, long arrivedMs) {
    String topic = task.name().topic();
    Cycle.Failure failure =
        cycle.attempt(
            () -> new Work(cycle, task, origin, arrivedMs, arrivedMs, topic).ordered(event.key()),
            work -> pass(event.route().isEmpty() ? topic : event.route(), event, work));
    if (failure == null) {
      return true;
    }
    boolean givenUp =
        poisons.giveUp(
            cycle,
            task,
            origin.toString(),
            failure,
            cause ->
                Optional.of(
                    new Commit.Letter(task.name(), origin.number(), "", new byte[0], cause)),
            event.body().length);
    if (!givenUp) {
      poisons.park(task, origin.toString(), failure);
    }
    return givenUp;
  }

  private void pass(String route, ReadEvents.Event event, Work work) {
    byte[] body = StoredMessage.unpack(ByteBuffer.wrap(event.body()), event.systemFlag());
    Program.Source source = world.program().sources().get(route);
    if (source == null) {
      sentAgain(route, body, work);
    } else if (source.timedAtOnce()) {
      work.at(
          event.bornMs(),
          body,
          (bytes, it) -> {
            it.tellTime();
            source.sink().accept(bytes, it);
          });
    } else {
      work.at(event.bornMs(), body, source.sink());
    }
  }

  /**
   * Routes a resent dead letter of a partition back to its step.
   */
  private void sentAgain(String route, byte[] body, Work work) {
    String[] parts = route.split(":", -1);
    if (parts.length != 3) {
      throw new IllegalArgumentException(
          "a message that was sent again belongs to '"
              + route
              + "', which this topology does not read");
    }
    work.handOver(
        routing.step(parts[0]).name(),
        new Key(Base64.getUrlDecoder().decode(parts[2])),
        Long.parseLong(parts[1]),
        body);
  }
}
