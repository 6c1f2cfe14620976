package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.runtime.resources.ResourcePool;
import io.escrowmq.streams.runtime.resources.ResourceShare;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a stream application. It has no threads; the caller runs each task runner by
 * calling {@code Worker.step}. Thread-safe.
 */
public final class StreamsInstance {
  /**
   * A task runner that is busy for longer than this is considered hung, and its lease is no longer
   * renewed.
   */
  private static final long MAX_STEP_MS = 300_000;

  private final InstanceSettings settings;
  private final Supplier<List<StreamRequests>> brokerDiscovery;
  private final LongSupplier steadyMs;
  private final Map<String, StreamRequests> brokers = new ConcurrentSkipListMap<>();
  private final List<Worker> workers = new CopyOnWriteArrayList<>();
  private volatile CompiledTopology topology;
  private volatile @Nullable Layout layout;

  /**
   * The last committed status of a task.
   *
   * @param lag the number of events known to wait for the task
   * @param commitTime the duration of the task runner's last commit
   */
  public record TaskStatus(String broker, TaskRow row, long lag, Duration commitTime) {}

  /** The handle through which one thread drives a task runner. */
  public static final class Worker {
    private final Semaphore wakeups = new Semaphore(0);
    private final TaskRunner taskRunner;

    /**
     * The time at which the current call of {@link #step} began, or {@link Long#MAX_VALUE} between
     * calls.
     */
    private volatile long busySinceMs = Long.MAX_VALUE;

    private Worker(Function<Runnable, TaskRunner.RunnerContext> runnerContext) {
      taskRunner = new TaskRunner(runnerContext.apply(wakeups::release));
    }

    public String broker() {
      return taskRunner.runnerContext().home();
    }

    /**
     * Runs one iteration of the task runner. Returns false if there was no work, so the caller
     * should call {@code await}. May block.
     */
    public boolean step() {
      wakeups.drainPermits();
      busySinceMs = taskRunner.runnerContext().steadyMs().getAsLong();
      try {
        return taskRunner.step();
      } finally {
        busySinceMs = Long.MAX_VALUE;
      }
    }

    /** Waits until a response arrives or a short time has passed. */
    public void await() throws InterruptedException {
      boolean unused = wakeups.tryAcquire(EventFetcher.MAX_WAIT_MS / 2, TimeUnit.MILLISECONDS);
    }

    /** Wakes the waiting thread. Safe to call from any thread. */
    public void wake() {
      wakeups.release();
    }

    /**
     * Renews this instance's lease on its tasks at the broker, unless the task runner hangs. Safe
     * to call from any thread; does not block. A failure surfaces in the task runner's other
     * requests.
     */
    public void renewLease() {
      if (!hangs()) {
        taskRunner.runnerContext().take(Take.Wish.STAY, List.of());
      }
    }

    private boolean hangs() {
      return busySinceMs < taskRunner.runnerContext().steadyMs().getAsLong() - MAX_STEP_MS;
    }

    private String lastError() {
      return hangs()
          ? "a function has not returned for five minutes, so the tasks on "
              + broker()
              + " are released to other instances"
          : taskRunner.lastError();
    }

    /** Waits for pending commits, then releases the tasks. */
    public void leave() {
      taskRunner.leave();
    }
  }

  /**
   * Creates the instance. {@code brokerDiscovery} supplies a connection for each currently known
   * broker name, and may block.
   */
  public StreamsInstance(
      CompiledTopology topology,
      InstanceSettings settings,
      Supplier<List<StreamRequests>> brokerDiscovery,
      LongSupplier steadyMs) {
    this.topology = topology;
    this.settings = settings;
    this.brokerDiscovery = brokerDiscovery;
    this.steadyMs = steadyMs;
  }

  /**
   * Registers the application with the brokers that this instance has not contacted yet. Blocks.
   *
   * @return the new task runners
   */
  public synchronized List<Worker> connectNewBrokers() {
    if (workers.stream().anyMatch(it -> it.taskRunner.isReplaced()) && !registerAgain()) {
      return List.of(); // do not register an outdated topology with a new broker
    }
    Map<String, ContactedBroker> contacted = new TreeMap<>();
    for (StreamRequests requests : brokerDiscovery.get()) {
      if (!brokers.containsValue(requests)) {
        Open.Answer answer = lookUp(requests);
        contacted.putIfAbsent(answer.broker(), new ContactedBroker(requests, answer));
      }
    }
    contacted.keySet().removeAll(brokers.keySet());
    Layout known = layout;
    Layout agreed = known != null ? known : negotiateLayout(contacted);
    if (known != null) {
      define(contacted, agreed);
    }
    contacted.forEach((name, broker) -> brokers.put(name, broker.requests()));
    layout = agreed;
    List<Worker> added = new ArrayList<>();
    contacted.forEach((name, broker) ->
        added.add(
            new Worker(wake ->
                new TaskRunner.RunnerContext(
                    topology,
                    settings,
                    agreed,
                    name,
                    brokers,
                    broker.answer(),
                    steadyMs,
                    wake,
                    newShare()))));
    workers.addAll(added);
    return added;
  }

  /** Reads what a broker stores about the application, without changing it. */
  private Open.Answer lookUp(StreamRequests broker) {
    return ResponseFutures.await(broker.open(new Open(topology.application(), Optional.empty())));
  }

  private ResourceShare newShare() {
    ResourcePool pool = settings.pool();
    return pool != null
        ? pool.join(topology.application())
        : usedBytes -> settings.memoryBytes() / brokers.size();
  }

  /**
   * Gives this instance's memory back to the shared {@link ResourcePool}. Called after the task
   * runners have stopped.
   */
  public void releaseResources() {
    workers.forEach(it -> it.taskRunner.runnerContext().resources().close());
  }

  /**
   * Registers this instance's topology again if the topology that replaced it has no instance left.
   * Only the broker whose name sorts first is asked, so that instances with different topologies
   * reach the same decision.
   *
   * @return whether this instance's topology is the current one
   */
  private boolean registerAgain() {
    Worker first = workers.stream().min(Comparator.comparing(Worker::broker)).orElseThrow();
    Take.Answer answer =
        ResponseFutures.await(first.taskRunner.runnerContext().take(Take.Wish.STAY, List.of()));
    if (answer.replaced() && !answer.abandoned()) {
      return false;
    }
    Open request =
        new Open(
            topology.application(),
            Optional.of(new Open.Definition(requireNonNull(layout), topology.plan())));
    brokers.values().forEach(it -> ResponseFutures.await(it.open(request)));
    return true;
  }

  private record ContactedBroker(StreamRequests requests, Open.Answer answer) {}

  /**
   * Returns the application's layout (its id, and the brokers that own its partitions), and creates
   * the layout at the first start. If several instances start at once, each proposes a layout to
   * the broker whose name sorts first, and all use the first proposal that this broker stores.
   */
  private Layout negotiateLayout(Map<String, ContactedBroker> contacted) {
    if (contacted.isEmpty()) {
      throw new IllegalStateException("no broker is registered with the name servers yet");
    }
    topology =
        topology
            .adapt()
            .apply(
                contacted.values().stream()
                    .map(ContactedBroker::answer)
                    .filter(it -> it.layout().isPresent())
                    .map(Open.Answer::steps)
                    .findFirst());
    Layout found =
        contacted.values().stream()
            .flatMap(it -> it.answer().layout().stream())
            .max(Comparator.comparing(Layout::complete))
            .orElseGet(
                () -> define(contacted.values().iterator().next(), proposal(contacted.keySet())));
    for (String home : found.homes()) {
      ContactedBroker broker = contacted.get(home);
      if (broker == null) {
        throw new IllegalStateException(
            "no name server knows broker "
                + home
                + ", which stores state of application "
                + topology.application());
      }
      // Query again, because another instance may have completed the layout since this broker was
      // last queried.
      if (found.complete() && lookUp(broker.requests()).layout().isEmpty()) {
        throw missingState(home);
      }
    }
    if (!found.complete()) {
      define(contacted, found);
    }
    define(contacted, found.completed());
    return found.completed();
  }

  private Layout proposal(Set<String> homes) {
    String id = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    return new Layout(id, List.copyOf(homes), settings.partitions(), false);
  }

  private void define(Map<String, ContactedBroker> contacted, Layout proposed) {
    contacted.forEach((name, broker) -> {
      if (!define(broker, proposed).id().equals(proposed.id())) {
        throw missingState(name);
      }
    });
  }

  private Layout define(ContactedBroker broker, Layout proposed) {
    Open request =
        new Open(
            topology.application(),
            Optional.of(
                new Open.Definition(
                    proposed,
                    topology.plan(),
                    startsMs(broker, proposed),
                    settings.deletesRemovedState())));
    return ResponseFutures.await(broker.requests().open(request)).layout().orElseThrow();
  }

  /**
   * Returns the store time from which the broker reads each newly added input topic. A topic that
   * is not in the map is read from its oldest message; that applies to tables, and to all topics on
   * a broker that joined after the application's first start.
   */
  private Map<String, Long> startsMs(ContactedBroker broker, Layout proposed) {
    if (!proposed.homes().contains(broker.answer().broker())) {
      return Map.of();
    }
    OptionalLong startMs = settings.time().startMs();
    return topology.sources().keySet().stream()
        .filter(it -> !requireNonNull(topology.sources().get(it)).fromOldest())
        .collect(Collectors.toMap(it -> it, it -> startMs.orElse(Open.Definition.OLDEST_LOCAL)));
  }

  private StreamRejectedException missingState(String broker) {
    return new StreamRejectedException(
        ("broker %s does not have the state of application %s that the other brokers expect"
                + " it to have")
            .formatted(broker, topology.application()),
        "Restore the broker's store, or reset the application on all brokers: ./mq streams"
            + " reset "
            + topology.application());
  }

  public List<Worker> workers() {
    return workers;
  }

  public List<TaskStatus> tasks() {
    return workers.stream().flatMap(it -> it.taskRunner.status().stream()).toList();
  }

  /** Returns the reason why a task runner is not making progress, if there is one. */
  public Optional<String> lastError() {
    return workers.stream().map(Worker::lastError).filter(it -> !it.isEmpty()).findFirst();
  }

  /** Returns a problem that affects the results although the tasks run: a stalled watermark. */
  public Optional<String> warning() {
    return workers.stream()
        .map(it -> it.taskRunner.warning())
        .filter(it -> !it.isEmpty())
        .findFirst();
  }

  /** Returns access to the committed state. */
  public StateQueries queries() {
    Layout known = layout;
    if (known == null) {
      throw new IllegalStateException("this instance has not reached all brokers yet");
    }
    return new StateQueries(topology.application(), known, brokers);
  }
}
