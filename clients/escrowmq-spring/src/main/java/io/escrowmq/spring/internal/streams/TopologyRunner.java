package io.escrowmq.spring.internal.streams;

import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.StreamsCustomizer;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.StreamsException;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.TableQuery;
import io.escrowmq.streams.Task;
import io.escrowmq.streams.Topology;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.springframework.beans.factory.ListableBeanFactory;

/** Starts and stops the topologies with the application. Thread-safe. */
public final class TopologyRunner implements EscrowStreams {
  private final ListableBeanFactory beans;
  private final boolean autoStartup;
  private final Consumer<Streams.Builder> defaults;

  /** The running instances by topology name. */
  private final Map<String, Streams> running = new ConcurrentSkipListMap<>();

  /**
   * The instances that have been started, by topology name. Stopped instances stay in this map,
   * because requests in flight during the shutdown may still read their tables.
   */
  private final Map<String, Streams> started = new ConcurrentSkipListMap<>();

  /**
   * Creates the runner. No bean is resolved before it starts.
   *
   * @param beans must contain an {@link Outbox}, and may contain {@link StreamsCustomizer}s
   * @param autoStartup false if topologies run only after a call of {@link #start}
   * @param defaults the settings for all topologies
   */
  public TopologyRunner(
      ListableBeanFactory beans, boolean autoStartup, Consumer<Streams.Builder> defaults) {
    this.beans = beans;
    this.autoStartup = autoStartup;
    this.defaults = defaults;
  }

  @Override
  public Streams of(String application) {
    return new StreamsProxy(application);
  }

  @Override
  public Map<String, List<Task>> tasks() {
    Map<String, List<Task>> all = new TreeMap<>();
    running.forEach((name, streams) -> all.put(name, streams.tasks()));
    return all;
  }

  @Override
  public List<String> problems() {
    return running.entrySet().stream()
        .flatMap(one ->
            problems(one.getKey(), one.getValue()).map(reason -> one.getKey() + ": " + reason))
        .toList();
  }

  private static Stream<String> problems(String application, Streams streams) {
    // Warnings about late events or a stalled watermark are left out, because this instance does
    // not cause them and a restart would not help.
    Optional<String> error = streams.lastError();
    return Stream.concat(
        error.filter(it -> !error.equals(streams.warning())).stream(),
        streams.tasks().stream().flatMap(it -> parkedDescription(application, it).stream()));
  }

  private static Optional<String> parkedDescription(String application, Task task) {
    return task.parkReason()
        .map(reason ->
            "task %s on %s is parked until './mq streams resume %s': %s"
                .formatted(task.name(), task.broker(), application, reason));
  }

  /**
   * Starts all topologies. Returns even if no server is reachable.
   *
   * @throws SetupException if a topology cannot run, in which case none runs
   */
  @Override
  public synchronized void start() {
    if (isRunning()) {
      return;
    }
    try {
      topologies().forEach((name, topology) -> running.put(name, start(topology)));
      started.putAll(running);
    } catch (RuntimeException e) {
      stop();
      throw e;
    }
  }

  private Streams start(Topology topology) {
    Streams.Builder settings =
        Streams.over(DefaultOutbox.of(beans.getBean(Outbox.class)).client().get());
    defaults.accept(settings);
    try {
      beans
          .getBeanProvider(StreamsCustomizer.class)
          .orderedStream()
          .forEach(it -> it.customize(topology, settings));
      return settings.start(topology);
    } catch (StreamsException e) {
      throw failure(
          "The server rejected the topology " + topology.application(),
          e,
          "Fix the cause. Until then, escrowmq.streams.enabled=false starts the application"
              + " without its topologies.");
    } catch (IllegalArgumentException e) {
      throw failure(
          "The topology " + topology.application() + " cannot run",
          e,
          "Correct its bean, or its StreamsCustomizer; see docs/guide/streams.md.");
    }
  }

  private static SetupException failure(String problem, RuntimeException cause, String remedy) {
    String reason = String.valueOf(cause.getMessage()).replaceFirst("\\.$", "");
    SetupException failure = new SetupException(problem + ": " + reason, remedy);
    failure.initCause(cause);
    return failure;
  }

  private Map<String, Topology> topologies() {
    // Table beans add steps to their topology, so lazy ones must be created first.
    Map<String, ?> unused = beans.getBeansOfType(Table.class, false, false);
    Map<String, Topology> byName = new TreeMap<>();
    for (Topology topology : beans.getBeansOfType(Topology.class, false, false).values()) {
      Topology other = byName.put(topology.application(), topology);
      if (other != null && !other.equals(topology)) {
        throw new SetupException(
            "Two Topology beans have the name " + topology.application(),
            "Give each topology its own name, or merge them into one.");
      }
    }
    return byName;
  }

  /** Waits for the last commits, and hands the tasks over to the other instances. */
  @Override
  public synchronized void stop() {
    running.values().forEach(Streams::close);
    running.clear();
  }

  @Override
  public boolean isRunning() {
    return !running.isEmpty();
  }

  /** Starts just before listeners and saga steps, which may read tables. */
  @Override
  public int getPhase() {
    return DEFAULT_PHASE - 1;
  }

  @Override
  public boolean isAutoStartup() {
    return autoStartup;
  }

  /** Delegates each call to the most recently started instance of the named topology. */
  private final class StreamsProxy implements Streams {
    private final String application;

    private StreamsProxy(String application) {
      this.application = application;
    }

    private Streams delegate() {
      Streams streams = started.get(application);
      if (streams == null) {
        throw new IllegalStateException(
            "topology " + application + " is not running: " + notRunningReason());
      }
      return streams;
    }

    private String notRunningReason() {
      if (!started.isEmpty()) {
        return "the running topologies are " + started.keySet();
      }
      return autoStartup
          ? "beans of type Topology start only after all other beans have been created"
          : "escrowmq.streams.enabled is false";
    }

    @Override
    public <K, V> Optional<V> get(Table<K, V> table, K key) {
      return delegate().get(table, key);
    }

    @Override
    public <K, V> Map<K, V> scan(Table<K, V> table, int limit) {
      return delegate().scan(table, limit);
    }

    @Override
    public <K, V> TableQuery<K, V> query(Table<K, V> table) {
      return delegate().query(table);
    }

    @Override
    public List<Task> tasks() {
      return delegate().tasks();
    }

    @Override
    public Optional<String> lastError() {
      return delegate().lastError();
    }

    @Override
    public Optional<String> warning() {
      return delegate().warning();
    }

    @Override
    public void close() {}
  }
}
