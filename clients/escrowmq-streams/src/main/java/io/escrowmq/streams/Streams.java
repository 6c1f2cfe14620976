package io.escrowmq.streams;

import static java.util.Objects.requireNonNull;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.streams.runtime.Settings;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * A running instance of an application. Start as many as you like, anywhere: they share its tasks,
 * and none has anything to lose. Thread-safe.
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
   * The settings of an instance with connections of its own.
   *
   * @param servers their name server ports, {@code host:9876}; several separated by semicolons
   */
  static Builder connect(String servers) {
    EscrowClient.Builder client = EscrowClient.at(servers);
    return new Builder(client::start, true);
  }

  /** The same over a client, which has the user and TLS. It stays the caller's to close, last. */
  static Builder over(EscrowClient client) {
    return new Builder(() -> client, false);
  }

  /**
   * What is committed of a key, whichever instance has it. A window is there until it closes.
   *
   * @throws StreamsException if its broker does not answer
   */
  <K, V> Optional<V> get(Table<K, V> table, K key);

  /**
   * Up to so many rows, in no useful order and not all of one moment.
   *
   * @throws StreamsException if a broker does not answer
   */
  <K, V> Map<K, V> scan(Table<K, V> table, int limit);

  /** Those that this instance has. */
  List<Task> tasks();

  /** Why this instance does not get on, and tries again; parked tasks are in {@link #tasks}. */
  Optional<String> trouble();

  /** Waits for the last commit and gives the tasks to the other instances; within about 20 s. */
  @Override
  void close();

  /** Collects the settings. Not thread-safe. */
  final class Builder {
    private static final long MOST_USUAL_BYTES = 256L << 20;

    private final Supplier<EscrowClient> client;
    private final boolean ownsClient;
    private OnPoison poison = OnPoison.STOP;
    private long memoryBytes = Math.min(MOST_USUAL_BYTES, Runtime.getRuntime().maxMemory() / 4);
    private Duration idleAfter = Duration.ofSeconds(30);
    private Duration lease = Duration.ofSeconds(10);

    Builder(Supplier<EscrowClient> client, boolean ownsClient) {
      this.client = client;
      this.ownsClient = ownsClient;
    }

    /** {@link OnPoison#STOP} unless this is said. */
    public Builder onPoison(OnPoison choice) {
      poison = requireNonNull(choice, "choice");
      return this;
    }

    /** How much of the heap holds state: a quarter, and at most 256 MiB, unless this is said. */
    public Builder memory(long bytes) {
      if (bytes < 0) {
        throw new IllegalArgumentException("memory for state cannot be " + bytes + " bytes");
      }
      memoryBytes = bytes;
      return this;
    }

    /** How long a queue is silent until no window waits for it: 30 s unless this is said. */
    public Builder idleAfter(Duration silence) {
      idleAfter =
          Duration.ofMillis(WindowRules.millis("the time until a queue is idle", silence, 1));
      return this;
    }

    /**
     * How long the others wait for an instance that hangs with its connection open: 1 s to 10
     * minutes; 10 s unless this is said.
     */
    public Builder lease(Duration time) {
      if (time.compareTo(Duration.ofSeconds(1)) < 0 || time.compareTo(Duration.ofMinutes(10)) > 0) {
        throw new IllegalArgumentException("a lease lasts 1 s to 10 minutes, not " + time);
      }
      lease = time;
      return this;
    }

    /**
     * Runs a topology until it is closed; its threads keep the JVM alive. If no server answers, it
     * returns all the same and keeps trying.
     *
     * @throws StreamsException if a server refuses it: for a missing right, or because it cannot go
     *     on with the state that is stored under its name
     */
    public Streams start(Topology topology) {
      return start(topology, UnaryOperator.identity());
    }

    /**
     * With something between the instance and each broker, which gives equal ways for equal ones.
     */
    Streams start(Topology topology, UnaryOperator<StreamRequests> network) {
      return new RunningStreams((Graph) topology, this, client, ownsClient, network);
    }

    OnPoison poison() {
      return poison;
    }

    Settings settings(String member, int partitions, InstantSource clock) {
      Settings.Poison handling =
          switch (poison) {
            case STOP -> Settings.Poison.PARK;
            case DEAD_LETTER -> Settings.Poison.LETTER;
            case SKIP -> Settings.Poison.SKIP;
          };
      return new Settings(member, handling, memoryBytes, idleAfter, lease, partitions, clock);
    }
  }
}
