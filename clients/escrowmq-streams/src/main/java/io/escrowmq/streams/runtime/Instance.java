package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Layout;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRefusal;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import io.escrowmq.stream.coordinator.TaskRow;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One instance of a stream application. It has no threads; its owner drives the task runners. Thread-safe.
 */
public final class Instance {
  /**
   * A task runner that is busy for longer than this is considered hung, and its lease is no longer renewed.
   */
  private static final long LONGEST_STEP_MS = 300_000;

  private final Program program;
  private final Settings settings;
  private final Supplier<List<StreamRequests>> doors;
  private final LongSupplier steadyMs;
  private final Map<String, StreamRequests> brokers = new ConcurrentSkipListMap<>();
  private final List<Worker> workers = new CopyOnWriteArrayList<>();
  private volatile @Nullable Layout layout;

  /**
   * The last committed status of a task.
   * @param lag the number of events known to wait for the task
   * @param commitTime the duration of the task runner's last commit
   */
  public record TaskStatus(String broker, TaskRow row, long lag, Duration commitTime) {}

  /**
   * The handle through which one thread drives a task runner.
   */
  public static final class Worker {
    private final Semaphore news = new Semaphore(0);
    private final Lane lane;

    /**
     * The start time of the current step.
     */
    private volatile long busySinceMs = Long.MAX_VALUE;

    private Worker(Function<Runnable, Lane.World> world) {
      lane = new Lane(world.apply(news::release));
    }

    public String broker() {
      return lane.world().home();
    }

    /**
     * Does the work that is possible now. Returns false if the caller should wait. May block.
     */
    public boolean step() {
      news.drainPermits();
      busySinceMs = lane.world().steadyMs().getAsLong();
      try {
        return lane.step();
      } finally {
        busySinceMs = Long.MAX_VALUE;
      }
    }

    /**
     * Waits until a response arrives or a short time has passed.
     */
    public void await() throws InterruptedException {
      boolean unused = news.tryAcquire(Feed.LONGEST_WAIT_MS / 2, TimeUnit.MILLISECONDS);
    }

    /**
     * Wakes the waiting thread. Safe to call from any thread.
     */
    public void wake() {
      news.release();
    }

    /**
     * Renews the lease. Safe to call from any thread; does not block. A failure surfaces in the task runner's other requests.
     */
    public void stay() {
      if (!hangs()) {
        lane.world().take(Take.Wish.STAY, List.of());
      }
    }

    private boolean hangs() {
      return busySinceMs < lane.world().steadyMs().getAsLong() - LONGEST_STEP_MS;
    }

    private String trouble() {
      return hangs()
          ? "a function has not returned for five minutes, so the tasks on "
              + broker()
              + " are given up"
          : lane.trouble();
    }

    /**
     * Waits for pending commits, then releases the tasks.
     */
    public void leave() {
      lane.leave();
    }
  }

  /**
   * {@code doors} supplies a connection for each currently known broker name, and may block.
   */
  public Instance(
      Program program,
      Settings settings,
      Supplier<List<StreamRequests>> doors,
      LongSupplier steadyMs) {
    this.program = program;
    this.settings = settings;
    this.doors = doors;
    this.steadyMs = steadyMs;
  }

  /**
   * Registers the application with the brokers that this instance has not contacted yet. Blocks.
   * @return the new task runners
   */
  public synchronized List<Worker> meet() {
    if (workers.stream().anyMatch(it -> it.lane.isReplaced())) {
      return List.of(); // do not register an outdated topology with a new broker
    }
    Map<String, Door> met = new TreeMap<>();
    for (StreamRequests door : doors.get()) {
      if (!brokers.containsValue(door)) {
        Open.Answer answer =
            Answers.await(door.open(new Open(program.application(), Optional.empty())));
        met.putIfAbsent(answer.broker(), new Door(door, answer));
      }
    }
    met.keySet().removeAll(brokers.keySet());
    Layout known = layout;
    Layout agreed = known != null ? known : agree(met);
    if (known != null) {
      define(met, agreed);
    }
    met.forEach((name, door) -> brokers.put(name, door.requests()));
    layout = agreed;
    List<Worker> added = new ArrayList<>();
    met.forEach((name, door) ->
        added.add(
            new Worker(wake ->
                new Lane.World(
                    program, settings, agreed, name, brokers, door.answer(), steadyMs, wake))));
    workers.addAll(added);
    return added;
  }

  private record Door(StreamRequests requests, Open.Answer answer) {}

  /**
   * Determines the layout. The first broker arbitrates between instances that start at the same time.
   */
  private Layout agree(Map<String, Door> met) {
    if (met.isEmpty()) {
      throw new IllegalStateException("no name server knows a broker yet");
    }
    Layout found =
        met.values().stream()
            .flatMap(it -> it.answer().layout().stream())
            .max(Comparator.comparing(Layout::complete))
            .orElseGet(() -> define(met.values().iterator().next(), proposal(met.keySet())));
    for (String home : found.homes()) {
      Door door = met.get(home);
      if (door == null) {
        throw new IllegalStateException(
            "no name server knows broker "
                + home
                + ", which has state of "
                + program.application());
      }
      // Query again, because another instance may have completed the layout since this broker was
      // last queried.
      if (found.complete()
          && Answers.await(door.requests().open(new Open(program.application(), Optional.empty())))
              .layout()
              .isEmpty()) {
        throw lost(home);
      }
    }
    if (!found.complete()) {
      define(met, found);
    }
    define(met, found.completed());
    return found.completed();
  }

  private Layout proposal(Set<String> homes) {
    String id = HexFormat.of().toHexDigits(new SecureRandom().nextInt());
    return new Layout(id, List.copyOf(homes), settings.partitions(), false);
  }

  private void define(Map<String, Door> met, Layout wanted) {
    met.forEach((name, door) -> {
      if (!define(door, wanted).id().equals(wanted.id())) {
        throw lost(name);
      }
    });
  }

  private Layout define(Door door, Layout wanted) {
    Open request =
        new Open(program.application(), Optional.of(new Open.Definition(wanted, program.plan())));
    return Answers.await(door.requests().open(request)).layout().orElseThrow();
  }

  private StreamRefusal lost(String broker) {
    return new StreamRefusal(
        "broker %s does not have the state of application %s that the others expect there"
            .formatted(broker, program.application()),
        "Restore the broker's store, or reset the application on all brokers: ./mq streams" + " reset "
            + program.application());
  }

  /**
   * Whether the failure is a rejection that a retry would not resolve.
   */
  public static boolean isRefusal(RuntimeException failure) {
    return Answers.isRefusal(failure);
  }

  /**
   * Describes the failure, including its remedy.
   */
  public static String describe(RuntimeException failure) {
    return Answers.describe(failure);
  }

  public List<Worker> workers() {
    return workers;
  }

  public List<TaskStatus> tasks() {
    return workers.stream().flatMap(it -> it.lane.status().stream()).toList();
  }

  /**
   * Returns the reason why a task runner is not making progress, if there is one.
   */
  public Optional<String> trouble() {
    return workers.stream().map(Worker::trouble).filter(it -> !it.isEmpty()).findFirst();
  }

  /**
   * Returns the committed state of a key. Blocks.
   */
  public KeyState read(Store store, Key key) {
    int partition = key.partition(layout().partitions());
    StoredState stored = stored(partition);
    ReadState.Range range = store.range(partition, key);
    KeyState state = new KeyState(store, key);
    stored
        .whole(range, stored.some(List.of(range)).get(0))
        .forEach(row -> state.set(store.slotOf(row.key()), row.value()));
    return state;
  }

  /**
   * Passes the committed state of each key to the predicate until it returns false. Blocks.
   */
  public void scan(Store store, int rowsAtOnce, Predicate<KeyState> wantsMore) {
    boolean more = true;
    for (int partition = 0; more && partition < layout().partitions(); partition++) {
      ReadState.Range range =
          new ReadState.Range(
              store.prefix(partition), new byte[0], Math.min(rowsAtOnce, ReadState.MOST_ROWS));
      more = scan(store, stored(partition), range, wantsMore);
    }
  }

  private static boolean scan(
      Store store, StoredState stored, ReadState.Range range, Predicate<KeyState> wantsMore) {
    KeyState state = null;
    ReadState.Page page = stored.some(List.of(range)).get(0);
    while (true) {
      for (ReadState.Row row : page.rows()) {
        Key key = store.keyOf(row.key());
        if (state != null && !state.key.equals(key) && !wantsMore.test(state)) {
          return false;
        }
        state = state != null && state.key.equals(key) ? state : new KeyState(store, key);
        state.set(store.slotOf(row.key()), row.value());
      }
      if (!page.more()) {
        return state == null || wantsMore.test(state);
      }
      page = stored.behind(range, page.rows().get(page.rows().size() - 1));
    }
  }

  private Layout layout() {
    Layout known = layout;
    if (known == null) {
      throw new IllegalStateException("this instance has not reached all brokers yet");
    }
    return known;
  }

  private StoredState stored(int partition) {
    return new StoredState(
        requireNonNull(brokers.get(layout().homeOf(partition))),
        program.application(),
        layout().id(),
        List.of());
  }
}
