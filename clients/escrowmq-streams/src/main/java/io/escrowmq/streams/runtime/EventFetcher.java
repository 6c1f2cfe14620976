package io.escrowmq.streams.runtime;

import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Fetches a task runner's events from one broker, with one request at a time. Used only by the task
 * runner's thread.
 */
final class EventFetcher {
  /**
   * The maximum duration of a long poll. It also bounds how long an idle task runner takes to
   * notice that the broker's clock has advanced or that another instance has left.
   */
  static final int MAX_WAIT_MS = 250;

  /**
   * The duration of a long poll while the buffer of a queue is full. Such a queue is left out of
   * the request, so the poll must end soon for the queue to be fetched again when there is room.
   */
  private static final int WAIT_WHILE_FULL_MS = 50;

  /**
   * The maximum age of the broker's frontier (the store time before which a response includes all
   * messages) while no event waits for that frontier. A fresh frontier would cost the broker a
   * round trip to its storage engine.
   */
  private static final int IDLE_FRONTIER_AGE_MS = 1_000;

  private static final int RETRY_BACKOFF_MS = 200;

  private final TaskRunner.RunnerContext runnerContext;
  private final String broker;
  private final Supplier<ReadEvents.Options> options;
  private List<InputQueue> inputQueues = List.of();
  private Set<TaskName> own = Set.of();
  private @Nullable InFlightFetch inFlight;
  private @Nullable BrokerProgress newest;
  private long revision;
  private long pausedUntilMs;
  private String lastError = "";

  /**
   * A request in flight.
   *
   * @param committedBatch the last batch that was committed when the request was sent
   * @param backlog whether the request fetches a backlog, and will therefore return immediately
   */
  private record InFlightFetch(
      CompletableFuture<ReadEvents.Answer> answer,
      int waitMs,
      long committedBatch,
      boolean backlog,
      List<ReadEvents.Report> reports) {}

  /**
   * Creates the fetcher. {@code options} supplies what the task runner has to report to this
   * broker.
   */
  EventFetcher(
      TaskRunner.RunnerContext runnerContext, String broker, Supplier<ReadEvents.Options> options) {
    this.runnerContext = runnerContext;
    this.broker = broker;
    this.options = options;
  }

  /** Sets the task runner's tasks, and discards any request made for the previous tasks. */
  void assign(Collection<ActiveTask> tasks) {
    inputQueues =
        tasks.stream()
            .flatMap(task -> task.inputs.values().stream())
            .flatMap(List::stream)
            .filter(it -> it.source.broker().equals(broker))
            .toList();
    own = isHome() ? tasks.stream().map(ActiveTask::name).collect(Collectors.toSet()) : Set.of();
    inputQueues.forEach(InputQueue::resetWatermarks);
    inFlight = null;
    newest = null;
    lastError = "";
  }

  private boolean isHome() {
    return broker.equals(runnerContext.home());
  }

  List<InputQueue> inputQueues() {
    return inputQueues;
  }

  @Nullable BrokerProgress newest() {
    return newest;
  }

  long revision() {
    return revision;
  }

  /**
   * Records the task assignment's revision from a response to a request for tasks. A fetch in
   * flight is discarded, because its response could have an older revision.
   */
  void updateRevision(long newRevision) {
    revision = newRevision;
    inFlight = null;
  }

  /** Returns the reason why the last request failed, or an empty string if it succeeded. */
  String lastError() {
    return lastError;
  }

  /**
   * Handles the response if it has arrived. Returns false if the request failed.
   *
   * @param waitForBacklog whether to wait for a request that fetches a backlog
   * @throws RemoteIncarnation.LostEventsException if the tasks must be taken again
   */
  boolean collect(boolean waitForBacklog) {
    InFlightFetch done = inFlight;
    if (done == null || !(done.answer().isDone() || (waitForBacklog && done.backlog()))) {
      return true;
    }
    inFlight = null;
    ReadEvents.Answer answer;
    try {
      answer =
          done.answer().isDone()
              ? ResponseFutures.await(done.answer())
              : runnerContext.resources().await(() -> ResponseFutures.await(done.answer()));
    } catch (RuntimeException e) {
      lastError = ResponseFutures.describe(e);
      pausedUntilMs = runnerContext.steadyMs().getAsLong() + RETRY_BACKOFF_MS;
      return false;
    }
    lastError = "";
    revision = answer.revision();
    add(answer, done.committedBatch());
    return true;
  }

  private void add(ReadEvents.Answer answer, long committedBatch) {
    Map<InputQueue, Long> lost = new HashMap<>();
    answer.lost().forEach(it -> lost.put(inputQueues.get(it.cursor()), it.firstOffset()));
    BrokerProgress progress = new BrokerProgress(answer, own, runnerContext);
    newest = progress;
    for (int i = 0; i < inputQueues.size(); i++) {
      InputQueue queue = inputQueues.get(i);
      queue.remote().ifPresent(it -> it.onResponse(answer.incarnation(), lost));
      if (!queue.isLost()) {
        queue.add(answer.pages().get(i), progress, committedBatch);
        queue.source.activeTask().countLag();
      }
    }
  }

  /**
   * Sends a request, unless a suitable request is in flight.
   *
   * @param urgentWaitMs the long-poll time if the task runner cannot continue without a response
   * @param waiting whether an event waits for the progress of tasks on any broker
   */
  void fetch(int urgentWaitMs, boolean waiting, long committedBatch) {
    int waitMs = newest == null ? 0 : waiting || needsOwnEnd() ? urgentWaitMs : MAX_WAIT_MS;
    if ((inFlight == null || isOutdated(inFlight, waitMs))
        && (isHome() || !inputQueues.isEmpty() || runnerContext.topology().ordered())
        && runnerContext.steadyMs().getAsLong() >= pausedUntilMs) {
      send(waitMs, waiting, committedBatch);
    }
  }

  private boolean isOutdated(InFlightFetch earlier, int waitMs) {
    return earlier.waitMs() > waitMs + MAX_WAIT_MS / 2
        || (!earlier.backlog() && (wantsBacklog() || hasNewReports(earlier)));
  }

  /**
   * Whether this runner's tasks have made progress that the pending long poll does not report.
   * Progress is reported only in fetch requests, and other task runners of an order-dependent
   * topology wait for it, so such a poll is replaced at once.
   */
  private boolean hasNewReports(InFlightFetch earlier) {
    return runnerContext.topology().ordered()
        && !earlier.answer().isDone()
        && earlier.waitMs() >= WAIT_WHILE_FULL_MS
        && !earlier.reports().equals(options.get().reports());
  }

  private boolean needsOwnEnd() {
    return isHome() && inputQueues.stream().anyMatch(InputQueue::needsFetchResponse);
  }

  /**
   * Whether a fetched event cannot be processed yet, because events that arrived earlier may still
   * come from other queues.
   */
  boolean hasBlockedEvents() {
    return inputQueues.stream().anyMatch(it -> it.blocked && !it.source.activeTask().isParked());
  }

  private boolean wantsBacklog() {
    int maxBytes = bufferBytesPerQueue();
    long events = 0;
    for (InputQueue inputQueue : inputQueues) {
      events += inputQueue.hasRoom(maxBytes) ? inputQueue.unfetched() : 0;
    }
    return events >= BatchSizer.MAX_EVENTS;
  }

  /**
   * Returns the buffer size per queue. Most queues are empty, so only the queues with a lag share
   * the buffer space.
   */
  private int bufferBytesPerQueue() {
    int behind = 0;
    for (InputQueue inputQueue : inputQueues) {
      behind += inputQueue.lag() > 0 ? 1 : 0;
    }
    if (isHome()) {
      runnerContext.resources().lagging(behind > 0);
    }
    int totalBytes = runnerContext.resources().fetchLimitBytes(runnerContext.brokers().size());
    return Math.max(32 << 10, totalBytes / Math.max(1, behind));
  }

  private void send(int wantedWaitMs, boolean waiting, long committedBatch) {
    int maxBytes = bufferBytesPerQueue();
    List<ReadEvents.Cursor> cursors = new ArrayList<>(inputQueues.size());
    List<ReadEvents.Position> positions = new ArrayList<>();
    int waitMs = wantedWaitMs;
    for (InputQueue inputQueue : inputQueues) {
      inputQueue
          .remote()
          .flatMap(it -> it.positionOf(inputQueue, cursors.size()))
          .ifPresent(positions::add);
      ReadEvents.Cursor cursor = inputQueue.cursor(maxBytes);
      cursors.add(cursor);
      if (cursor.mostEvents() == 0 && inputQueue.isBusy()) {
        waitMs = Math.min(waitMs, WAIT_WHILE_FULL_MS);
      }
    }
    ReadEvents.Options reported = options.get();
    int frontierAgeMs =
        !runnerContext.topology().ordered()
            ? ReadEvents.Options.NO_FRONTIER
            : waiting ? 0 : IDLE_FRONTIER_AGE_MS;
    ReadEvents request =
        new ReadEvents(
            runnerContext.application(),
            runnerContext.layout().id(),
            waitMs,
            revision,
            runnerContext.topology().ordered(),
            cursors,
            new ReadEvents.Options(
                runnerContext.topology().inputsWithProperties(),
                frontierAgeMs,
                reported.reports(),
                reported.stall(),
                true,
                positions));
    inFlight =
        new InFlightFetch(
            runnerContext.wakeOnCompletion(runnerContext.broker(broker).events(request)),
            waitMs,
            committedBatch,
            wantsBacklog(),
            reported.reports());
  }
}
