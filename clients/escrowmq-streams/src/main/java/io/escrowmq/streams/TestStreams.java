package io.escrowmq.streams;

import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.StreamRejectedException;
import io.escrowmq.stream.coordinator.TaskRow;
import io.escrowmq.streams.internal.MemoryBroker;
import io.escrowmq.streams.internal.MessageParts;
import io.escrowmq.streams.runtime.CompiledTopology;
import io.escrowmq.streams.runtime.StreamsInstance;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Runs a topology in a test. Uses the real tasks, with four queues per topic and four partitions,
 * an in-memory broker and a clock that moves only when it is advanced. Each call returns when all
 * resulting processing is complete. Not thread-safe.
 *
 * <p>As on a server, a watermark waits for every queue that has not been idle for 30 s, so {@link
 * #advance} the clock to close windows. A call that parks a task throws {@link StreamsException}.
 */
public final class TestStreams implements Streams {
  private static final int QUEUES_AND_PARTITIONS = 4;

  /**
   * The number of consecutive task runner iterations without work after which processing counts as
   * complete. One further iteration is required for each step of the topology, because progress
   * moves through one step per iteration.
   */
  private static final int IDLE_STEPS = 12;

  private TopologyGraph graph;
  private CompiledTopology compiledTopology;
  private final Builder settings;
  private final MemoryBroker broker;
  private StreamsInstance instance;
  private Instant now;
  private int nextQueue;
  private int incarnation;
  private boolean batching;

  private TestStreams(TopologyGraph graph, Instant start, Builder settings) {
    this.graph = graph;
    this.compiledTopology = graph.compile(settings.poison());
    this.settings = settings;
    this.now = start;
    this.broker = new MemoryBroker("test", () -> now);
    this.instance = newInstance(compiledTopology);
    runUntilIdle();
  }

  /** Starts the topology with the clock at the beginning of 2026, UTC. */
  public static TestStreams of(Topology topology) {
    return of(topology, Instant.parse("2026-01-01T00:00:00Z"));
  }

  /**
   * Starts the topology with the clock at the given time. Events advance the watermark only as far
   * as the clock.
   */
  public static TestStreams of(Topology topology, Instant start) {
    return of(topology, start, OnPoison.STOP);
  }

  public static TestStreams of(Topology topology, Instant start, OnPoison poison) {
    return of(topology, start, settings -> settings.onPoison(poison));
  }

  /**
   * Starts the topology with custom settings. The given function receives a builder with the
   * default settings, and returns it with the changes.
   */
  public static TestStreams of(Topology topology, Instant start, UnaryOperator<Builder> settings) {
    return new TestStreams(
        (TopologyGraph) topology, start, settings.apply(Streams.connect("test:1")));
  }

  private StreamsInstance newInstance(CompiledTopology topology) {
    topology.sources().keySet().forEach(topic -> broker.createTopic(topic, QUEUES_AND_PARTITIONS));
    StreamsInstance next =
        new StreamsInstance(
            topology,
            settings.settings("test-" + (incarnation + 1), QUEUES_AND_PARTITIONS, () -> now),
            () -> List.of(broker),
            () -> now.toEpochMilli());
    next.connectNewBrokers();
    incarnation++;
    return next;
  }

  public Instant now() {
    return now;
  }

  /**
   * Sends a value in the topic's format. A {@link StreamMessage} is sent with its metadata, and an
   * {@link InputMessage} also with its id and send time; the arrival time is always {@link #now}.
   * Without an ordering key, the queue is chosen round-robin.
   */
  public void send(String topic, Object value) {
    send(topic, "", value);
  }

  /** Sends a value with an ordering key, which selects the queue and is required for a table. */
  public void send(String topic, String orderingKey, Object value) {
    MessageParts message = encode(topic, value);
    String key = orderingKey.isEmpty() ? message.orderingKey() : orderingKey;
    broker.append(
        topic,
        key.isEmpty() ? nextQueue++ : key.hashCode(),
        new ReadEvents.Event(
            (value instanceof InputMessage<?> input ? input.sent() : now).toEpochMilli(),
            0,
            0,
            key,
            "",
            message.body().clone(),
            0,
            message.properties()));
    runUntilIdle();
  }

  /** Sends the empty message that deletes a key from a table. */
  public void delete(String topic, String orderingKey) {
    sendBytes(topic, orderingKey.hashCode(), orderingKey, new byte[0]);
  }

  /**
   * Sends a raw message body.
   *
   * @param queue the queue, from 0 to 3
   * @param orderingKey the ordering key, or empty for none
   */
  public void sendBytes(String topic, int queue, String orderingKey, byte[] body) {
    reading(topic);
    broker.append(topic, queue, orderingKey, now.toEpochMilli(), body.clone());
    runUntilIdle();
  }

  @SuppressWarnings("unchecked") // a value of another type fails in the format
  private MessageParts encode(String topic, Object value) {
    if (value instanceof InputMessage<?> input) {
      MessageParts parts = encode(topic, input.message());
      return new MessageParts(
          parts.orderingKey(),
          PropertyCodec.with(parts.properties(), PropertyCodec.ID, input.id()),
          parts.body());
    }
    Format<Object> body = (Format<Object>) StandardFormats.bodyOf(reading(topic).values());
    return value instanceof StreamMessage<?> message
        ? MessageParts.of(Format.message(body).encode((StreamMessage<Object>) message))
        : new MessageParts("", "", body.encode(value));
  }

  private TopologyGraph.InputTopic reading(String topic) {
    return graph
        .reading(topic)
        .orElseThrow(() ->
            new IllegalArgumentException(
                "the topology reads " + compiledTopology.sources().keySet() + ", not " + topic));
  }

  /**
   * Runs {@code sends}, and only then lets the tasks process the sent messages, all at once, as
   * happens under load.
   */
  public void together(Runnable sends) {
    batching = true;
    try {
      sends.run();
    } finally {
      batching = false;
    }
    runUntilIdle();
  }

  /** Advances the clock. */
  public void advance(Duration time) {
    if (time.isNegative()) {
      throw new IllegalArgumentException("the clock cannot move backward: the duration is " + time);
    }
    now = now.plus(time);
    runUntilIdle();
  }

  /**
   * Simulates a crash: drops the instance without notice and starts a new instance with empty
   * memory. The new instance's first commit is also rejected, so functions are called again for the
   * same events.
   */
  public void crash() {
    broker.disconnect("test-" + incarnation);
    broker.refuseNextCommit();
    instance = newInstance(compiledTopology);
    runUntilIdle();
  }

  /**
   * Replaces the topology with another version that continues with the stored state, as a
   * deployment does.
   *
   * @throws StreamsException if a server would reject the new version; the old version keeps
   *     running
   */
  public void upgrade(Topology next) {
    if (!next.application().equals(graph.application())) {
      throw new IllegalArgumentException(
          "the new version must have the name "
              + graph.application()
              + ", not "
              + next.application());
    }
    CompiledTopology compiled = ((TopologyGraph) next).compile(settings.poison());
    try {
      instance = newInstance(compiled);
    } catch (StreamRejectedException e) {
      throw StreamsException.of(e);
    }
    broker.disconnect("test-" + (incarnation - 1));
    graph = (TopologyGraph) next;
    compiledTopology = compiled;
    runUntilIdle();
  }

  /** Resumes parked tasks, as {@code ./mq streams resume} does. */
  public void resume(boolean skip) {
    broker.resume(skip);
    runUntilIdle();
  }

  private void runUntilIdle() {
    if (batching) {
      return;
    }
    List<TaskRow> parked = broker.tasks().stream().filter(it -> it.stop().isPresent()).toList();
    StreamsInstance.Worker worker = instance.workers().get(0);
    for (int idleSteps = 0; idleSteps < IDLE_STEPS + compiledTopology.steps().size(); idleSteps++) {
      idleSteps = worker.step() ? -1 : idleSteps;
    }
    Optional<String> error =
        instance
            .lastError()
            .or(() ->
                instance.tasks().stream()
                    .filter(it ->
                        parked.stream().noneMatch(before -> before.name().equals(it.row().name())))
                    .map(Task::of)
                    .flatMap(it ->
                        it
                            .parkReason()
                            .map(why -> "task " + it.name() + " is parked: " + why)
                            .stream())
                    .findFirst());
    if (error.isPresent()) {
      throw new StreamsException(error.get(), null);
    }
  }

  /**
   * Returns all values that were sent to a topic, in order, excluding empty messages. With {@link
   * Format#message}, returns all messages with their metadata.
   */
  public <V> List<V> read(String topic, Format<V> values) {
    return results(topic, values).stream().flatMap(it -> it.value().stream()).toList();
  }

  /**
   * A message that the topology sent.
   *
   * @param key the ordering key, or empty if there is none
   * @param value the value, or empty if the message deletes its key
   */
  public record Result<V>(String key, Optional<V> value, Instant time) {}

  /** Returns all messages that were sent to a topic, in order. */
  public <V> List<Result<V>> results(String topic, Format<V> values) {
    if (!compiledTopology.plan().outputs().contains(topic)) {
      throw new IllegalArgumentException(
          "the topology sends to " + compiledTopology.plan().outputs() + ", not to " + topic);
    }
    return broker.results(topic).stream()
        .map(it ->
            new Result<>(
                it.key(),
                Optional.of(
                        StandardFormats.isMessage(values)
                            ? new MessageParts(it.key(), it.properties(), it.body()).bytes()
                            : it.body())
                    .filter(body -> body.length > 0)
                    .map(values::decode),
                Instant.ofEpochMilli(it.timeMs())))
        .toList();
  }

  /** Returns the cause of each dead letter, in order. */
  public List<String> deadLetters() {
    return broker.deadLetters().stream().map(Commit.Letter::cause).toList();
  }

  /** Resends all dead letters, as an operator does, and removes them from {@link #deadLetters}. */
  public void resendDeadLetters() {
    broker.resendDeadLetters();
    runUntilIdle();
  }

  @Override
  public <K, V> Optional<V> get(Table<K, V> table, K key) {
    return query(table).get(key);
  }

  @Override
  public <K, V> Map<K, V> scan(Table<K, V> table, int limit) {
    return new LinkedHashMap<>(query(table).page(limit).rows());
  }

  @Override
  public <K, V> TableQuery<K, V> query(Table<K, V> table) {
    return graph.own(table).query(() -> instance.queries());
  }

  @Override
  public List<Task> tasks() {
    return instance.tasks().stream().map(Task::of).toList();
  }

  @Override
  public Optional<String> warning() {
    return instance.warning();
  }

  @Override
  public Optional<String> lastError() {
    return instance.lastError().or(instance::warning);
  }

  /** Does nothing. A test instance has no threads and need not be closed. */
  @Override
  public void close() {}
}
