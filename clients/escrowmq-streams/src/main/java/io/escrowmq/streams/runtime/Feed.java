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

  /** A backlog is asked for as soon as there is room, whatever request is on its way. */
  private static final int WAIT_WHILE_FULL_MS = 50;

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

  /**
   * A request that is on its way.
   *
   * @param committedCycle the last one that was committed when it was sent
   * @param backlog true if it brings many events, and so at once
   */
  private record Asked(
      CompletableFuture<ReadEvents.Answer> answer,
      int waitMs,
      long committedCycle,
      boolean backlog) {}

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

  /**
   * Takes the answer if it is there; false if that is a failure.
   *
   * @param hungry true to wait for one that brings a backlog
   */
  boolean collect(boolean hungry) {
    Asked done = asked;
    if (done == null || !(done.answer().isDone() || (hungry && done.backlog()))) {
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
    if ((asked == null || waitsTooLong(asked, waitMs))
        && (isHome() || !inputs.isEmpty())
        && world.steadyMs().getAsLong() >= pausedUntilMs) {
      send(waitMs, committedCycle);
    }
  }

  private boolean waitsTooLong(Asked earlier, int waitMs) {
    return earlier.waitMs() > waitMs + LONGEST_WAIT_MS / 2
        || (!earlier.backlog() && wantsBacklog());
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

  private boolean wantsBacklog() {
    int mostBytes = bytesForEach();
    long events = 0;
    for (Input input : inputs) {
      events += input.hasRoom(mostBytes) ? input.unfetched() : 0;
    }
    return events >= Pace.MOST;
  }

  /** Most queues have nothing, so those that have share the room. */
  private int bytesForEach() {
    int behind = 0;
    for (Input input : inputs) {
      behind += input.lag() > 0 ? 1 : 0;
    }
    return Math.max(32 << 10, ALL_BYTES / Math.max(1, behind));
  }

  private void send(int wantedWaitMs, long committedCycle) {
    int mostBytes = bytesForEach();
    List<ReadEvents.Cursor> cursors = new ArrayList<>(inputs.size());
    int waitMs = wantedWaitMs;
    for (Input input : inputs) {
      ReadEvents.Cursor cursor = input.cursor(mostBytes);
      cursors.add(cursor);
      if (cursor.mostEvents() == 0 && input.isBusy()) {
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
    asked =
        new Asked(
            world.waking(world.broker(broker).events(request)),
            waitMs,
            committedCycle,
            wantsBacklog());
  }
}
