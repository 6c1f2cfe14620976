package io.escrowmq.benchmarks.growth;

import java.util.List;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;

/** Something that a server can have more and more of, for {@link GrowthBenchmark}. */
abstract class Growing implements AutoCloseable {

  final GrowthServer server;

  /** Requests of the official client and its tools, each of which names the broker. */
  final MQClientAPIImpl api;

  final String broker;

  private final String title;
  private final int firstSize;
  private int made;

  /**
   * For a server that has none.
   *
   * @param title what is counted
   * @param firstSize how many there are at first, unless the caller says otherwise
   */
  Growing(GrowthServer server, String title, int firstSize) {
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

  /** How many there are. */
  int made() {
    return made;
  }

  /** Makes some that do not count, so that the server's code for them is compiled. */
  abstract void warmUp() throws Exception;

  /** Makes as many as are missing. */
  void growTo(int size) throws Exception {
    make(made, size);
    made = size;
  }

  /** Makes those of all numbers from one (inclusive) to another (exclusive). */
  abstract void make(int from, int to) throws Exception;

  /** Measures what else there is at this size. */
  List<Figure> furtherFigures() throws Exception {
    return List.of();
  }

  /** What is asked at every size. */
  abstract List<Question> questions();

  /** False if every size is made anew, not from the one before. */
  boolean keepsFormer() {
    return true;
  }

  @Override
  public void close() {}

  /** A figure. */
  record Figure(String name, GrowthMeasure measure, double figure) {}

  /**
   * A question to the server.
   *
   * @param one whether it is about one of them, however many there are, and not about all
   */
  record Question(String name, boolean one, Asking asking) {

    static Question aboutAll(String name, Asking asking) {
      return new Question(name, false, asking);
    }

    static Question aboutOne(String name, Asking asking) {
      return new Question(name, true, asking);
    }
  }

  /** Asks once, and throws if the answer is not what it should be. */
  @FunctionalInterface
  interface Asking {
    void ask() throws Exception;
  }
}
