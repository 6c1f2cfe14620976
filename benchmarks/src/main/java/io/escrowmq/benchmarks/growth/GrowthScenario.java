package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.ThrowingRunnable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;

/**
 * A scenario of {@link GrowthBenchmark}: one kind of entity whose number on the server is increased
 * step by step.
 */
abstract class GrowthScenario implements AutoCloseable {

  private static final Duration SEND_INTERVAL = Duration.ofMillis(20);

  final GrowthServer server;

  /**
   * The request API of the official client and its tools. Each request takes the broker address.
   */
  final MQClientAPIImpl api;

  final String broker;

  private final String title;
  private final int firstSize;
  private int currentSize;

  /**
   * Creates a scenario for a server that has no such entities yet.
   *
   * @param title describes the entities that are counted
   * @param firstSize the default initial number of entities
   */
  GrowthScenario(GrowthServer server, String title, int firstSize) {
    this.server = server;
    this.api = server.api();
    this.broker = server.broker();
    this.title = title;
    this.firstSize = firstSize;
  }

  String title() {
    return title;
  }

  int firstSize() {
    return firstSize;
  }

  /** Returns the current number of entities. */
  int currentSize() {
    return currentSize;
  }

  /** Creates entities that are not counted, so that the server's code for them is JIT-compiled. */
  abstract void warmUp() throws Exception;

  /** Creates entities until the given size is reached. */
  void growTo(int size) throws Exception {
    create(currentSize, size);
    currentSize = size;
  }

  /** Creates the entities numbered {@code from} (inclusive) to {@code to} (exclusive). */
  abstract void create(int from, int to) throws Exception;

  /** Takes additional scenario-specific measurements at the current size. */
  List<MeasuredValue> additionalValues() throws Exception {
    return List.of();
  }

  /** Returns the queries that are timed at every size. */
  abstract List<TimedQuery> queries();

  /** Returns false if every size is built from scratch instead of extending the previous size. */
  boolean isIncremental() {
    return true;
  }

  /** Returns whether the server is killed and restarted at each size, after the queries. */
  boolean measuresRestart() {
    return false;
  }

  /** Removes the entities after all other measurements of a size, and returns the costs. */
  List<MeasuredValue> drain() throws Exception {
    return List.of();
  }

  /** Adds the queries whose cost must not depend on the messages that wait in the server. */
  List<TimedQuery> withUnrelatedQueries(TimedQuery... own) {
    List<TimedQuery> all = new ArrayList<>(List.of(own));
    all.add(TimedQuery.lookup("status (REST)", () -> server.get("/api/v1/overview", "findings")));
    all.add(unrelatedSend());
    return all;
  }

  TimedQuery unrelatedSend() {
    return TimedQuery.lookup("send to another topic", server::sendUnrelated);
  }

  /** Returns the duration of the work, and of the slowest send to another topic meanwhile. */
  List<MeasuredValue> measureBesideSends(String name, ThrowingRunnable work) throws Exception {
    FutureTask<Double> seconds = new FutureTask<>(() -> GrowthBenchmark.seconds(work));
    Thread worker = Thread.ofPlatform().daemon().start(seconds);
    double slowest = 0;
    do {
      slowest = Math.max(slowest, GrowthBenchmark.seconds(server::sendUnrelated));
    } while (!worker.join(SEND_INTERVAL));
    return List.of(
        new MeasuredValue(name, GrowthMeasure.TIME, seconds.get()),
        new MeasuredValue(name + ", slowest other send", GrowthMeasure.STALL, slowest));
  }

  @Override
  public void close() {}

  /** A named measured value. */
  record MeasuredValue(String name, GrowthMeasure measure, double figure) {}

  /**
   * A timed query to the server.
   *
   * @param singleEntity whether the query looks up a single entity instead of covering all entities
   * @param action executes the query once, and throws if the response is wrong
   */
  record TimedQuery(String name, boolean singleEntity, ThrowingRunnable action) {

    static TimedQuery overAll(String name, ThrowingRunnable action) {
      return new TimedQuery(name, false, action);
    }

    static TimedQuery lookup(String name, ThrowingRunnable action) {
      return new TimedQuery(name, true, action);
    }
  }
}
