package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.ThrowingRunnable;
import java.util.List;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;

/**
 * A scenario of {@link GrowthBenchmark}: one kind of entity whose number on the server is increased
 * step by step.
 */
abstract class GrowthScenario implements AutoCloseable {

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
