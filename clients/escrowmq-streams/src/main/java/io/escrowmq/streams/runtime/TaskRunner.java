package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.ClientException;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.resources.ResourceShare;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the tasks that an instance owns on one broker. The runner builds the next batch while
 * earlier batches are being committed. If a commit does not clearly succeed, the runner discards
 * all local state and reacquires its tasks, because the broker has their authoritative state. Not
 * thread-safe.
 */
final class TaskRunner {
  private static final Logger log = LoggerFactory.getLogger(TaskRunner.class);
  private static final String REPLACED =
      "an instance with another topology has started since, and has taken over";
  private static final long RETRY_BACKOFF_MS = 200;
  private static final long REFUSAL_BACKOFF_MS = 2_000;

  private final RunnerContext runnerContext;
  private final CommitBatchBuilder commitBatchBuilder;
  private final Map<TaskName, ActiveTask> tasks = new ConcurrentSkipListMap<>();

  /** The fetcher for the runner's own broker comes first. */
  private final Map<String, EventFetcher> fetchers = new LinkedHashMap<>();

  private final CommitPipeline commits;
  private final ProgressMonitor progressMonitor;

  /**
   * The revision of the broker's task assignment from which {@link #tasks} was taken, or empty if
   * the tasks must be requested again.
   */
  private OptionalLong revision = OptionalLong.empty();

  private long pausedUntilMs;
  private long lastErrorMs;
  private int idleSteps;
  private volatile String lastError = "";

  /**
   * The dependencies of a task runner.
   *
   * @param home the runner's own broker
   * @param brokers all brokers by name; more may be added
   * @param limits the limits of the runner's broker
   * @param steadyMs a monotonic clock
   * @param wake notifies the runner's thread that a response has arrived
   */
  record RunnerContext(
      CompiledTopology topology,
      InstanceSettings settings,
      Layout layout,
      String home,
      Map<String, StreamRequests> brokers,
      Open.Answer limits,
      LongSupplier steadyMs,
      Runnable wake,
      ResourceShare resources) {
    String application() {
      return topology.application();
    }

    int maxBodyBytes() {
      return limits.mostBodyBytes();
    }

    StreamRequests broker(String name) {
      return requireNonNull(brokers.get(name));
    }

    RemoteStateReader stored(List<Take.Held> owned) {
      return new RemoteStateReader(broker(home), topology.application(), layout.id(), owned);
    }

    <T> CompletableFuture<T> wakeOnCompletion(CompletionStage<T> answer) {
      CompletableFuture<T> future = answer.toCompletableFuture();
      Future<?> unused = future.whenComplete((value, failure) -> wake.run());
      return future;
    }

    CompletionStage<Take.Answer> take(Take.Wish wish, List<Take.Held> held) {
      int leaseMs = (int) settings.lease().toMillis();
      return broker(home)
          .take(
              new Take(
                  topology.application(),
                  layout.id(),
                  topology.plan().version(),
                  settings.member(),
                  wish,
                  leaseMs,
                  held));
    }
  }

  TaskRunner(RunnerContext runnerContext) {
    this.runnerContext = runnerContext;
    this.commitBatchBuilder = new CommitBatchBuilder(runnerContext);
    this.commits = new CommitPipeline(runnerContext, this::onCommitApplied);
    this.progressMonitor = new ProgressMonitor(runnerContext);
    fetchers.put(
        runnerContext.home(),
        new EventFetcher(runnerContext, runnerContext.home(), this::homeOptions));
  }

  private ReadEvents.Options homeOptions() {
    return new ReadEvents.Options(
        List.of(),
        ReadEvents.Options.NO_FRONTIER,
        hasCurrentTasks() ? commitBatchBuilder.reports(commits.committedBatch()) : List.of(),
        progressMonitor.stall());
  }

  /**
   * Whether the tasks were taken at the broker's latest revision. Otherwise the broker may have
   * lost their commits in a restore.
   */
  private boolean hasCurrentTasks() {
    return revision.isPresent() && revision.getAsLong() == home().revision();
  }

  /**
   * Returns a problem that affects the results although the tasks run, or an empty string. Safe to
   * call from any thread.
   */
  String warning() {
    return tasks.isEmpty() ? "" : progressMonitor.stall();
  }

  RunnerContext runnerContext() {
    return runnerContext;
  }

  /** Returns the last committed status of each task. Safe to call from any thread. */
  List<StreamsInstance.TaskStatus> status() {
    return tasks.values().stream()
        .map(it -> it.status(runnerContext.home(), commits.lastDuration()))
        .toList();
  }

  /**
   * Returns the reason why the runner is not making progress, or an empty string. Safe to call from
   * any thread.
   */
  String lastError() {
    return lastError;
  }

  /** Whether an instance with a different topology has taken over. Safe to call from any thread. */
  boolean isReplaced() {
    return lastError.startsWith(REPLACED);
  }

  /**
   * Handles the responses that have arrived, processes one batch if possible, and sends the next
   * requests. Returns false if the runner must wait for a response or for time to pass. May block.
   */
  boolean step() {
    if (runnerContext.steadyMs().getAsLong() < pausedUntilMs) {
      return false;
    }
    try {
      boolean worked = work();
      idleSteps = worked ? 0 : Math.min(idleSteps + 1, EventFetcher.MAX_WAIT_MS);
      // An error is normally cleared by the next successful commit. An idle runner makes no
      // commits, so its error is cleared after some time without further errors.
      if (runnerContext.steadyMs().getAsLong() - lastErrorMs > 2 * REFUSAL_BACKOFF_MS) {
        recovered();
      }
      return worked;
    } catch (RemoteStateReader.FencedException e) {
      onFenced();
      return true;
    } catch (RemoteIncarnation.LostEventsException e) {
      log.info(
          "{} returns to its last commit on {}, because {}",
          runnerContext.application(),
          runnerContext.home(),
          e.getMessage());
      discardState();
      return true;
    } catch (RuntimeException e) {
      // Every other failure ends here. The broker has all committed state, so discard the local
      // state and take the tasks again after a pause.
      discardState();
      pausedUntilMs =
          runnerContext.steadyMs().getAsLong()
              + (ResponseFutures.isRefusal(e) ? REFUSAL_BACKOFF_MS : RETRY_BACKOFF_MS);
      reportError(
          ResponseFutures.describe(e),
          e instanceof ClientException || e instanceof StreamRejectedException ? null : e);
      return false;
    }
  }

  private boolean work() {
    if (!commits.pollResponse()) {
      onFenced();
    }
    collect(false);
    if (!hasCurrentTasks() || fetchers.size() < runnerContext.brokers().size()) {
      awaitCommits(0);
      take();
    }
    BrokerProgress progress = home().newest();
    if (progress == null || (!commits.isEmpty() && !commitBatchBuilder.isFull())) {
      fetch();
      return false;
    }
    // In a topology that depends on the order of events, the fetch is postponed until after the
    // batch, so that the request reports the batch's progress to other task runners.
    if (!runnerContext.topology().ordered() || commitBatchBuilder.isFull()) {
      fetch();
    }
    progressMonitor.check(this::newestResponses, progress);
    return runBatch(progress);
  }

  private Map<String, BrokerProgress> newestResponses() {
    Map<String, BrokerProgress> responses = new HashMap<>();
    fetchers.forEach((broker, fetcher) ->
        Optional.ofNullable(fetcher.newest()).ifPresent(it -> responses.put(broker, it)));
    return responses;
  }

  private boolean runBatch(BrokerProgress progress) {
    List<StorePartition> lacking = commitBatchBuilder.storesNeedingTimers();
    if (!lacking.isEmpty()) {
      if (!awaitCommits(0)) {
        return true;
      }
      commitBatchBuilder.stateCache().loadTimers(lacking);
    }
    Optional<Commit> commit =
        runnerContext
            .resources()
            .compute(
                () -> commitBatchBuilder.next(progress, this::refill, commits.committedBatch()));
    if (commit.isPresent()) {
      fetch();
      commits.add(commit.get(), commitBatchBuilder.number());
    }
    // If reading from input topics is paused, wait for the commits of all earlier batches. Reading
    // resumes when the events that those batches repartitioned have been processed, and they can be
    // fetched only after their commit.
    int ofThisBatch = commit.isPresent() ? 1 : 0;
    awaitCommits(
        commitBatchBuilder.areSourcesPaused() ? ofThisBatch : CommitPipeline.MAX_UNCONFIRMED);
    commits.onBatchEnded(commitBatchBuilder.number());
    if (commit.isEmpty()) {
      fetch();
    }
    return commit.isPresent();
  }

  private EventFetcher home() {
    return requireNonNull(fetchers.get(runnerContext.home()));
  }

  /**
   * Fetches more events in the middle of a batch, so that the batch can continue. A longer batch
   * combines more updates of the same key into one write.
   */
  private BrokerProgress refill() {
    commits.pollSuccess();
    collect(!commitBatchBuilder.isFull());
    fetch();
    return requireNonNull(home().newest());
  }

  private void collect(boolean waitForBacklog) {
    for (EventFetcher eventFetcher : fetchers.values()) {
      if (!eventFetcher.collect(waitForBacklog && eventFetcher == home())) {
        reportError(eventFetcher.lastError(), null);
        // Request the tasks again: the broker may have restarted, or another topology may have been
        // started.
        revision = OptionalLong.empty();
      }
    }
    if (runnerContext.topology().ordered()) {
      Map<String, BrokerProgress> responses = newestResponses();
      commitBatchBuilder.onResponses(
          responses.size() < fetchers.size() ? List.of() : List.copyOf(responses.values()));
    }
  }

  private void fetch() {
    boolean waiting = fetchers.values().stream().anyMatch(EventFetcher::hasBlockedEvents);
    fetchers
        .values()
        .forEach(eventFetcher ->
            eventFetcher.fetch(Math.max(0, idleSteps - 2), waiting, commits.committedBatch()));
  }

  /**
   * Waits until at most {@code left} commits are unconfirmed. Returns false if the tasks were lost
   * and local state was discarded.
   */
  private boolean awaitCommits(int left) {
    boolean kept = commits.awaitAllBut(left);
    if (!kept) {
      onFenced();
    }
    return kept;
  }

  private void onCommitApplied(Commit commit) {
    commit.tasks().forEach(it -> requireNonNull(tasks.get(it.row().name())).committed(it.row()));
    recovered();
  }

  private void take() {
    if (fetchers.size() < runnerContext.brokers().size()) {
      runnerContext
          .brokers()
          .keySet()
          .forEach(name ->
              fetchers.computeIfAbsent(
                  name, it -> new EventFetcher(runnerContext, it, () -> ReadEvents.Options.NONE)));
      discardState();
    }
    Take.Answer answer =
        ResponseFutures.await(
            runnerContext.take(
                Take.Wish.SHARE, tasks.values().stream().map(ActiveTask::held).toList()));
    if (answer.replaced()) {
      throw new StreamRejectedException(
          REPLACED,
          "This instance resumes if that topology has no instance left. Stop this instance if it is obsolete.");
    }
    for (TaskRow row : answer.tasks()) {
      // Fail if the task has read from a broker that is now unknown. Without that broker's events,
      // windows would close too early.
      Optional<String> missing = ActiveTask.missingBroker(row, fetchers.keySet());
      if (missing.isPresent()) {
        throw new IllegalStateException(
            "no name server knows broker "
                + missing.get()
                + ", which has events of this application");
      }
    }
    Map<TaskName, ActiveTask> before = new HashMap<>(tasks);
    tasks
        .keySet()
        .retainAll(answer.tasks().stream().map(TaskRow::name).collect(Collectors.toSet()));
    for (TaskRow row : answer.tasks()) {
      tasks.compute(
          row.name(),
          (name, known) ->
              known != null && known.held().equals(Take.Held.of(row))
                  ? known
                  : new ActiveTask(row, runnerContext.topology(), List.copyOf(fetchers.keySet())));
    }
    if (!before.equals(tasks)) {
      publishAssignment();
      log.info(
          "{} has {} tasks on {}", runnerContext.application(), tasks.size(), runnerContext.home());
    }
    revision = OptionalLong.of(answer.revision());
    home().updateRevision(answer.revision());
  }

  private void publishAssignment() {
    fetchers.values().forEach(eventFetcher -> eventFetcher.assign(tasks.values()));
    commitBatchBuilder.assign(tasks.values());
  }

  private void onFenced() {
    log.info(
        "{} has lost tasks on {} to another instance or through a restart of the broker, and requests its share again",
        runnerContext.application(),
        runnerContext.home());
    discardState();
  }

  private void discardState() {
    commits.clear(commitBatchBuilder.number());
    tasks.clear();
    revision = OptionalLong.empty();
    publishAssignment();
  }

  private void reportError(String reason, @Nullable Throwable cause) {
    if (lastError.isEmpty()) {
      log.warn(
          "{} cannot make progress on {} and will retry: {}",
          runnerContext.application(),
          runnerContext.home(),
          reason,
          cause);
    }
    lastError = reason;
    lastErrorMs = runnerContext.steadyMs().getAsLong();
  }

  private void recovered() {
    if (!lastError.isEmpty()
        && fetchers.values().stream().allMatch(it -> it.lastError().isEmpty())) {
      log.info("{} has resumed on {}", runnerContext.application(), runnerContext.home());
      lastError = "";
    }
  }

  /** Waits for pending commits, then releases the tasks. */
  void leave() {
    try {
      awaitCommits(0);
    } finally {
      tasks.clear();
      ResponseFutures.await(runnerContext.take(Take.Wish.LEAVE, List.of()));
    }
  }
}
