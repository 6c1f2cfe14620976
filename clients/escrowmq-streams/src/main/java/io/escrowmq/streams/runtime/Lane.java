package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.ClientException;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.StreamRefusal;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskName;
import io.escrowmq.stream.coordinator.TaskRow;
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
 * Runs the tasks that an instance owns on one broker. The runner builds the next batch while earlier batches are being committed. If a commit does not clearly succeed, the runner discards all local state and reacquires its tasks, because the broker has their authoritative state. Not thread-safe.
 */
final class Lane {
  private static final Logger log = LoggerFactory.getLogger(Lane.class);
  private static final String REPLACED =
      "an instance with another topology has started since, and has taken over";
  private static final long PAUSE_MS = 200;
  private static final long PAUSE_IF_REFUSED_MS = 2_000;

  private final World world;
  private final Cycles cycles;
  private final Map<TaskName, Task> tasks = new ConcurrentSkipListMap<>();

  /**
   * The fetcher for the runner's own broker comes first.
   */
  private final Map<String, Feed> feeds = new LinkedHashMap<>();

  private final CommitLine commits;

  /**
   * The broker's assignment revision to which the tasks correspond, or empty if the tasks must be acquired.
   */
  private OptionalLong revision = OptionalLong.empty();

  private long pausedUntilMs;
  private long troubledMs;
  private int idleSteps;
  private volatile String trouble = "";

  /**
   * The dependencies of a task runner.
   * @param home the runner's own broker
   * @param brokers all brokers by name; more may be added
   * @param limits the limits of the runner's broker
   * @param steadyMs a monotonic clock
   * @param wake notifies the runner's thread that a response has arrived
   */
  record World(
      Program program,
      Settings settings,
      Layout layout,
      String home,
      Map<String, StreamRequests> brokers,
      Open.Answer limits,
      LongSupplier steadyMs,
      Runnable wake) {
    int mostBodyBytes() {
      return limits.mostBodyBytes();
    }

    StreamRequests broker(String name) {
      return requireNonNull(brokers.get(name));
    }

    StoredState stored(List<Take.Held> owned) {
      return new StoredState(broker(home), program.application(), layout.id(), owned);
    }

    <T> CompletableFuture<T> waking(CompletionStage<T> answer) {
      CompletableFuture<T> future = answer.toCompletableFuture();
      Future<?> unused = future.whenComplete((value, failure) -> wake.run());
      return future;
    }

    CompletionStage<Take.Answer> take(Take.Wish wish, List<Take.Held> held) {
      int leaseMs = (int) settings.lease().toMillis();
      return broker(home)
          .take(
              new Take(
                  program.application(),
                  layout.id(),
                  program.plan().version(),
                  settings.member(),
                  wish,
                  leaseMs,
                  held));
    }
  }

  Lane(World world) {
    this.world = world;
    this.cycles = new Cycles(world);
    this.commits = new CommitLine(world, this::applied);
    feeds.put(world.home(), new Feed(world, world.home()));
  }

  World world() {
    return world;
  }

  /**
   * Safe to call from any thread.
   */
  List<Instance.TaskStatus> status() {
    return tasks.values().stream().map(it -> it.status(world.home(), commits.took())).toList();
  }

  /**
   * Returns the reason why the runner is not making progress, or an empty string. Safe to call from any thread.
   */
  String trouble() {
    return trouble;
  }

  /**
   * Whether an instance with a different topology has taken over. Safe to call from any thread.
   */
  boolean isReplaced() {
    return trouble.startsWith(REPLACED);
  }

  /**
   * Does the work that is possible now. Returns false if the runner must wait for a response or for time to pass. May block.
   */
  boolean step() {
    if (world.steadyMs().getAsLong() < pausedUntilMs) {
      return false;
    }
    try {
      boolean worked = work();
      idleSteps = worked ? 0 : Math.min(idleSteps + 1, Feed.LONGEST_WAIT_MS);
      // An idle runner has no commit that would show a recovery, so assume a recovery after some
      // time without errors.
      if (world.steadyMs().getAsLong() - troubledMs > 2 * PAUSE_IF_REFUSED_MS) {
        recovered();
      }
      return worked;
    } catch (StoredState.Fenced e) {
      fenced();
      return true;
    } catch (RuntimeException e) {
      // The top of the runner's call stack. After any failure, the broker still has all committed
      // state.
      forget();
      pausedUntilMs =
          world.steadyMs().getAsLong() + (Answers.isRefusal(e) ? PAUSE_IF_REFUSED_MS : PAUSE_MS);
      complain(
          Answers.describe(e),
          e instanceof ClientException || e instanceof StreamRefusal ? null : e);
      return false;
    }
  }

  private boolean work() {
    if (!commits.takeAnswer()) {
      fenced();
    }
    collect(false);
    if (revision.isEmpty()
        || revision.getAsLong() != home().revision()
        || feeds.size() < world.brokers().size()) {
      settle(0);
      take();
    }
    ask();
    News news = home().newest();
    if (news == null || (!commits.isEmpty() && !cycles.isFull())) {
      return false;
    }
    return cycle(news);
  }

  private boolean cycle(News news) {
    List<StorePart> lacking = cycles.lackingTimers();
    if (!lacking.isEmpty()) {
      if (!settle(0)) {
        return true;
      }
      cycles.memory().loadTimers(lacking);
    }
    Optional<Commit> commit = cycles.next(news, this::refill, commits.committedCycle());
    ask();
    commit.ifPresent(it -> commits.add(it, cycles.number()));
    // Paused sources wait for the events that earlier batches have sent.
    int ofThisCycle = commit.isPresent() ? 1 : 0;
    settle(cycles.isHolding() ? ofThisCycle : CommitLine.MOST);
    commits.ended(cycles.number());
    return commit.isPresent();
  }

  private Feed home() {
    return requireNonNull(feeds.get(world.home()));
  }

  /**
   * Fetches more events between two rounds of a batch. A longer batch merges more changes.
   */
  private News refill() {
    commits.takeGoodAnswer();
    collect(!cycles.isFull());
    ask();
    return requireNonNull(home().newest());
  }

  private void collect(boolean hungry) {
    for (Feed feed : feeds.values()) {
      if (!feed.collect(hungry && feed == home())) {
        complain(feed.trouble(), null);
        // The broker may have restarted, or another topology may have been started.
        revision = OptionalLong.empty();
      }
    }
  }

  private void ask() {
    feeds.values().forEach(feed -> feed.ask(Math.max(0, idleSteps - 2), commits.committedCycle()));
  }

  /**
   * Waits until at most {@code left} commits are unconfirmed. Returns false if the tasks were lost and local state was discarded.
   */
  private boolean settle(int left) {
    boolean kept = commits.awaitAllBut(left);
    if (!kept) {
      fenced();
    }
    return kept;
  }

  private void applied(Commit commit) {
    commit.tasks().forEach(it -> requireNonNull(tasks.get(it.row().name())).committed(it.row()));
    recovered();
  }

  private void take() {
    if (feeds.size() < world.brokers().size()) {
      world
          .brokers()
          .keySet()
          .forEach(name -> feeds.computeIfAbsent(name, it -> new Feed(world, it)));
      forget();
    }
    Take.Answer answer =
        Answers.await(
            world.take(Take.Wish.SHARE, tasks.values().stream().map(Task::held).toList()));
    if (answer.replaced()) {
      throw new StreamRefusal(
          REPLACED, "Stop this instance, or restart it to make its topology the current one.");
    }
    for (TaskRow row : answer.tasks()) {
      // Without that broker's events, windows would close too early.
      Optional<String> missing = Task.missingBroker(row, feeds.keySet());
      if (missing.isPresent()) {
        throw new IllegalStateException(
            "no name server knows broker "
                + missing.get()
                + ", which has events of this application");
      }
    }
    Map<TaskName, Task> before = new HashMap<>(tasks);
    tasks
        .keySet()
        .retainAll(answer.tasks().stream().map(TaskRow::name).collect(Collectors.toSet()));
    for (TaskRow row : answer.tasks()) {
      tasks.compute(
          row.name(),
          (name, known) ->
              known != null && known.held().equals(Take.Held.of(row))
                  ? known
                  : new Task(row, world.program(), List.copyOf(feeds.keySet())));
    }
    if (!before.equals(tasks)) {
      serve();
      log.info("{} has {} tasks on {}", world.program().application(), tasks.size(), world.home());
    }
    revision = OptionalLong.of(answer.revision());
    home().revised(answer.revision());
  }

  private void serve() {
    feeds.values().forEach(feed -> feed.serve(tasks.values()));
    cycles.serve(tasks.values());
  }

  private void fenced() {
    log.info(
        "{} has lost tasks on {} to another instance, and requests its share again",
        world.program().application(),
        world.home());
    forget();
  }

  private void forget() {
    commits.clear(cycles.number());
    tasks.clear();
    revision = OptionalLong.empty();
    serve();
  }

  private void complain(String why, @Nullable Throwable cause) {
    if (trouble.isEmpty()) {
      log.warn(
          "{} cannot make progress on {} and will retry: {}",
          world.program().application(),
          world.home(),
          why,
          cause);
    }
    trouble = why;
    troubledMs = world.steadyMs().getAsLong();
  }

  private void recovered() {
    if (!trouble.isEmpty() && feeds.values().stream().allMatch(it -> it.trouble().isEmpty())) {
      log.info("{} has resumed on {}", world.program().application(), world.home());
      trouble = "";
    }
  }

  /**
   * Waits for pending commits, then releases the tasks.
   */
  void leave() {
    try {
      settle(0);
    } finally {
      tasks.clear();
      Answers.await(world.take(Take.Wish.LEAVE, List.of()));
    }
  }
}
