package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.internal.RemoteBroker;
import io.escrowmq.streams.runtime.InstanceSettings;
import io.escrowmq.streams.runtime.resources.ResourcePool;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A running instance of a stream application. Any number of instances can run on any hosts. They
 * share the application's tasks and keep no durable state of their own. Thread-safe.
 *
 * <pre>{@code
 * Topology topology = Topology.of("page-counts");
 * Table<String, Long> counts = topology.stream("clicks", Format.json(Click.class))
 *     .keyBy("by-page", Click::page, Format.text())
 *     .count("per-page");
 * try (Streams streams = Streams.connect("127.0.0.1:9876").start(topology)) {
 *   long home = streams.get(counts, "/home").orElse(0L);
 * }
 * }</pre>
 */
public interface Streams extends AutoCloseable {
  /**
   * Returns a builder for an instance with its own connections.
   *
   * @param servers the name server addresses, as {@code host:9876}; separate several with
   *     semicolons
   */
  static Builder connect(String servers) {
    EscrowClient.Builder client = EscrowClient.at(servers);
    return new Builder(client::start, true);
  }

  /**
   * Returns a builder for an instance that uses an existing client, with that client's user and TLS
   * settings. The caller must close the client, after closing the instance.
   */
  static Builder over(EscrowClient client) {
    return new Builder(() -> client, false);
  }

  /**
   * Returns the committed value of a key, regardless of which instance owns the key. A window can
   * be read until it closes, or for as long as it is {@linkplain Windowed#keepClosed kept}.
   *
   * @throws StreamsException if the key's broker does not respond, or the table's format cannot
   *     read the value
   * @throws IllegalArgumentException if the key is null
   */
  <K, V> Optional<V> get(Table<K, V> table, K key);

  /**
   * Returns up to {@code limit} rows. The rows are not a consistent snapshot. To read further rows,
   * use {@link #query}.
   *
   * @throws StreamsException if a broker does not respond
   */
  <K, V> Map<K, V> scan(Table<K, V> table, int limit);

  /** Returns a query for the pages of a table, or of a range of its keys. */
  default <K, V> TableQuery<K, V> query(Table<K, V> table) {
    throw new UnsupportedOperationException(getClass().getName() + " does not implement query()");
  }

  /**
   * Returns the windows of a key that start between two times, inclusive, in order. These are the
   * open windows, and the closed windows that are {@linkplain Windowed#keepClosed kept}.
   *
   * @throws StreamsException if the key's broker does not respond
   */
  default <K, V> Map<Window<K>, V> windows(
      Table<Window<K>, V> table, K key, Instant from, Instant to) {
    return TableQuery.windows(query(table), new Window<>(key, from, to));
  }

  /** Returns the tasks that this instance owns. */
  List<Task> tasks();

  /**
   * Returns the reason why this instance is not making progress and is retrying, or why its
   * watermark is stalled, if there is one. Parked tasks are reported by {@link #tasks}.
   */
  Optional<String> lastError();

  /**
   * Returns the problem that affects the results although the instance works, if there is one: the
   * watermark is stalled. {@link #lastError} returns the same text while there is no error.
   */
  default Optional<String> warning() {
    return Optional.empty();
  }

  /**
   * Waits for the last commit and releases the tasks to the other instances. Returns within about
   * 20 s.
   */
  @Override
  void close();

  /** Collects the settings of an instance. Not thread-safe. */
  final class Builder {
    private static final long MAX_DEFAULT_MEMORY_BYTES = 256L << 20;

    private final Supplier<EscrowClient> client;
    private final boolean ownsClient;
    private OnPoison poison = OnPoison.STOP;
    private long memoryBytes =
        Math.min(MAX_DEFAULT_MEMORY_BYTES, Runtime.getRuntime().maxMemory() / 4);
    private Duration idleAfter = Duration.ofSeconds(30);
    private boolean followsClock = true;
    private boolean watermarkPerTopic;
    private OptionalLong startMs = OptionalLong.empty();
    private Duration lease = Duration.ofSeconds(10);
    private @Nullable ResourcePool pool;
    private boolean deletesRemovedState;

    Builder(Supplier<EscrowClient> client, boolean ownsClient) {
      this.client = client;
      this.ownsClient = ownsClient;
    }

    /** Sets the handling of events that keep failing. The default is {@link OnPoison#STOP}. */
    public Builder onPoison(OnPoison choice) {
      poison = requireNonNull(choice, "choice");
      return this;
    }

    /**
     * Sets the amount of heap for cached state. The default is a quarter of the heap, but at most
     * 256 MiB.
     */
    public Builder memory(long bytes) {
      if (bytes < 0) {
        throw new IllegalArgumentException(
            "the memory for state must not be negative, but is " + bytes + " bytes");
      }
      memoryBytes = bytes;
      return this;
    }

    /**
     * Makes the instance take CPU time and memory from a budget that several applications share.
     * The setting {@link #memory} is then ignored.
     */
    public Builder share(SharedResources resources) {
      pool = resources.pool;
      return this;
    }

    /**
     * Sets whether starting the instance deletes the stores that only earlier versions of the
     * topology have. The default is false, so that an earlier version finds its state if it is
     * deployed again. The tables of input topics are always kept.
     */
    public Builder deleteRemovedState(boolean delete) {
      deletesRemovedState = delete;
      return this;
    }

    /**
     * Sets how long a queue must have no messages before windows stop waiting for it. The default
     * is 30 s.
     */
    public Builder idleAfter(Duration silence) {
      idleAfter =
          Duration.ofMillis(WindowDefinition.millis("the time until a queue is idle", silence, 1));
      return this;
    }

    /**
     * Sets whether the watermark follows the server's clock while all queues are idle, so that the
     * last window closes without a further event. The default is true. With false, the watermark
     * still ignores idle queues, but only events advance it. Use false to process historical
     * events.
     */
    public Builder followClock(boolean follow) {
      followsClock = follow;
      return this;
    }

    /**
     * Sets whether the watermark waits for each input topic instead of each input queue. The
     * default is false. With true, a topic's watermark is the newest event time in any of its
     * queues, so which events are late does not depend on the number of queues. The grace period
     * must then also cover the time by which one queue lags another.
     */
    public Builder watermarkPerTopic(boolean perTopic) {
      watermarkPerTopic = perTopic;
      return this;
    }

    /**
     * Skips the messages that the server stored before a time, which must not be in the future.
     * Applies only when the application reads a stream's topic for the first time, or after a
     * reset. Tables are always read from their oldest message. Without a start time, a stream skips
     * the messages that are only in the server's archive.
     */
    public Builder startFrom(Instant time) {
      startMs = OptionalLong.of(time.toEpochMilli());
      return this;
    }

    /**
     * Like {@link #startFrom}, but skips all messages that exist at the application's first start.
     */
    public Builder startFromNow() {
      startMs = OptionalLong.of(Open.Definition.NOW);
      return this;
    }

    /**
     * Sets the lease: how long an instance keeps its tasks if it hangs while its connection stays
     * open. The range is 1 s to 10 minutes, and the default is 10 s.
     */
    public Builder lease(Duration time) {
      if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(Duration.ofMinutes(10)) > 0) {
        throw new IllegalArgumentException("the lease must be from 1 s to 10 minutes, not " + time);
      }
      lease = time;
      return this;
    }

    /**
     * Runs a topology until the instance is closed. The instance's threads keep the JVM alive. If
     * no server responds, this method still returns, and the instance keeps retrying.
     *
     * @throws StreamsException if a server rejects the topology, because a permission is missing or
     *     the topology is incompatible with the state stored under its name
     */
    public Streams start(Topology topology) {
      return start(topology, UnaryOperator.identity());
    }

    /**
     * Returns an instance that only queries the state of an application. It takes no tasks, and
     * does not change the topology that runs. The builder's settings for processing do not apply to
     * it.
     *
     * @param topology the application's topology, which defines the tables and their formats
     */
    public Streams reader(Topology topology) {
      EscrowClient connected = client.get();
      Wire wire = new Wire(connected);
      wire.prepare();
      return new ReadOnlyStreams(
          (TopologyGraph) topology,
          () -> RemoteBroker.all(wire),
          () -> System.nanoTime() / 1_000_000,
          ownsClient ? connected::close : () -> {});
    }

    /**
     * Starts the instance with a wrapper around the requests to each broker. {@code network} must
     * return equal wrappers for equal arguments.
     */
    Streams start(Topology topology, UnaryOperator<StreamRequests> network) {
      return new RunningStreams((TopologyGraph) topology, this, client, ownsClient, network);
    }

    OnPoison poison() {
      return poison;
    }

    InstanceSettings settings(String member, int partitions, InstantSource clock) {
      InstanceSettings.PoisonPolicy handling =
          switch (poison) {
            case STOP -> InstanceSettings.PoisonPolicy.PARK;
            case DEAD_LETTER -> InstanceSettings.PoisonPolicy.DEAD_LETTER;
            case SKIP -> InstanceSettings.PoisonPolicy.SKIP;
          };
      return new InstanceSettings(
          member,
          handling,
          memoryBytes,
          new InstanceSettings.Time(idleAfter, followsClock, watermarkPerTopic, startMs),
          lease,
          partitions,
          clock,
          pool,
          deletesRemovedState);
    }
  }
}
