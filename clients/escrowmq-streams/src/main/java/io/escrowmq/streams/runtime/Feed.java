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

/**
 * Fetches a task runner's events from one broker, with one request at a time. Used only by the task runner's thread.
 */
final class Feed {
  /**
   * The maximum long-poll time. An idle task runner learns of elapsed time and departed members with this delay.
   */
  static final int LONGEST_WAIT_MS = 250;

  /**
   * A short wait while an input's buffer is full, so that its backlog is requested soon after there is room.
   */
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
   * A request in flight.
   * @param committedCycle the last batch that was committed when the request was sent
   * @param backlog whether the request fetches a backlog, and will therefore return immediately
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

  /**
   * Sets the task runner's tasks, and discards any request made for the previous tasks.
   */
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

  /**
   * Records a revision from another response of the broker, which is newer than that of any request in flight.
   */
  void revised(long told) {
    revision = told;
    asked = null;
  }

  /**
   * Returns the reason why the last request failed, or an empty string if it succeeded.
   */
  String trouble() {
    return trouble;
  }

  /**
   * Handles the response if it has arrived. Returns false if the request failed.
   * @param hungry whether to wait for a request that fetches a backlog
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
   * Sends a request, unless a suitable request is in flight.
   * @param urgentWaitMs the long-poll time if the task runner cannot continue without a response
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

  /**
   * The table may be on any broker, regardless of which broker has the event.
   */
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

  /**
   * Most queues are empty, so only the queues with a lag share the buffer space.
   */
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
