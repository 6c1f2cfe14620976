package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** What a lane reads of one broker, with one request at a time. For the lane's thread. */
final class Feed {
  /** An idle lane hears so late of time that has passed, and of members that are gone. */
  static final int LONGEST_WAIT_MS = 250;

  private static final int WAIT_WHILE_FULL_MS = 10;
  private static final int PAUSE_MS = 200;
  private static final int ALL_BYTES = 24 << 20;

  private final Lane.World world;
  private final String broker;
  private final boolean withTasks;
  private List<Input> inputs = List.of();
  private Set<TaskName> own = Set.of();
  private @Nullable Asked asked;
  private @Nullable News newest;
  private long revision;
  private long pausedUntilMs;
  private String trouble = "";

  /** {@code committedCycle} is the last one that was committed when it was sent. */
  private record Asked(
      CompletableFuture<ReadEvents.Answer> answer, int waitMs, long committedCycle) {}

  Feed(Lane.World world, String broker) {
    this.world = world;
    this.broker = broker;
    this.withTasks = world.program().waitsForOthers();
  }

  /** The lane has these tasks from now on; what was asked for others is forgotten. */
  void serve(Collection<Task> tasks) {
    inputs =
        tasks.stream()
            .flatMap(task -> task.inputs.values().stream())
            .flatMap(List::stream)
            .filter(it -> it.source.broker().equals(broker))
            .toList();
    own = isHome() ? tasks.stream().map(Task::name).collect(Collectors.toSet()) : Set.of();
    inputs.forEach(Input::forgetNews);
    asked = null;
    newest = null;
    trouble = "";
  }

  private boolean isHome() {
    return broker.equals(world.home());
  }

  List<Input> inputs() {
    return inputs;
  }

  @Nullable News newest() {
    return newest;
  }

  long revision() {
    return revision;
  }

  /** The broker has told this one in another answer, which is newer than any that was asked for. */
  void revised(long told) {
    revision = told;
    asked = null;
  }

  /** Why the last request failed; empty if it did not. */
  String trouble() {
    return trouble;
  }

  /** Takes the answer if it is there; false if that is a failure. */
  boolean collect() {
    Asked done = asked;
    if (done == null || !done.answer().isDone()) {
      return true;
    }
    asked = null;
    ReadEvents.Answer answer;
    try {
      answer = Answers.await(done.answer());
    } catch (RuntimeException e) {
      trouble = Answers.describe(e);
      pausedUntilMs = world.steadyMs().getAsLong() + PAUSE_MS;
      return false;
    }
    trouble = "";
    revision = answer.revision();
    News news = new News(answer, own, world.settings());
    newest = news;
    for (int i = 0; i < inputs.size(); i++) {
      inputs.get(i).add(answer.pages().get(i), news, done.committedCycle());
      inputs.get(i).source.task().countLag();
    }
    return true;
  }

  /**
   * Asks, unless a request is on its way.
   *
   * @param urgentWaitMs how long it may wait if the lane cannot go on without news
   */
  void ask(int urgentWaitMs, long committedCycle) {
    int waitMs = newest == null ? 0 : isUrgent() ? urgentWaitMs : LONGEST_WAIT_MS;
    boolean waitsTooLong = asked != null && asked.waitMs() > waitMs + LONGEST_WAIT_MS / 2;
    if ((asked == null || waitsTooLong)
        && (isHome() || !inputs.isEmpty())
        && world.steadyMs().getAsLong() >= pausedUntilMs) {
      send(waitMs, committedCycle);
    }
  }

  private boolean isUrgent() {
    for (Input input : inputs) {
      if (input.needsNews() && isHome()) {
        return true;
      }
      if (input.source.task().inputs.size() > 1 && waitsForTable(input)) {
        return true;
      }
    }
    return false;
  }

  /** The table may be on any broker, whichever has the event. */
  private static boolean waitsForTable(Input input) {
    Task task = input.source.task();
    return !task.isParked()
        && task.inputsOf(input.source.name()).stream().anyMatch(it -> it.blocked);
  }

  private void send(int wantedWaitMs, long committedCycle) {
    // Most queues have nothing, so those that have share the room.
    long behind = inputs.stream().filter(it -> it.lag() > 0).count();
    int mostBytes = (int) Math.max(32 << 10, Math.min(5 << 20, ALL_BYTES / Math.max(1, behind)));
    List<ReadEvents.Cursor> cursors = new ArrayList<>(inputs.size());
    int waitMs = wantedWaitMs;
    for (Input input : inputs) {
      ReadEvents.Cursor cursor = input.cursor(mostBytes);
      cursors.add(cursor);
      if (cursor.mostEvents() == 0 && input.available() > 0 && !input.source.task().isParked()) {
        waitMs = Math.min(waitMs, WAIT_WHILE_FULL_MS);
      }
    }
    ReadEvents request =
        new ReadEvents(
            world.program().application(),
            world.layout().id(),
            waitMs,
            revision,
            withTasks,
            cursors);
    asked = new Asked(world.waking(world.broker(broker).events(request)), waitMs, committedCycle);
  }
}
