package io.escrowmq.simulation;

import io.escrowmq.simulation.driver.History;
import java.io.IOException;
import java.sql.SQLException;
import java.util.List;
import java.util.function.IntConsumer;
import java.util.stream.Stream;

/** A configuration and a list of steps. Running a scenario always gives the same history. */
interface Scenario {
  long seed();

  Object configuration();

  List<?> steps();

  /** Returns the options of {@code ./mq test --simulate} that repeat the seed. */
  String options();

  /** Runs all steps and the final checks, and reports the number of finished steps. */
  void run(History history, IntConsumer onProgress) throws IOException, SQLException;

  /** Returns this scenario without a range of its steps, which may reach beyond the end. */
  Scenario without(int from, int count);

  static <T> List<T> without(List<T> steps, int from, int count) {
    return Stream.concat(steps.stream().limit(from), steps.stream().skip((long) from + count))
        .toList();
  }

  /** Returns the scenarios that have one feature less. */
  Stream<Scenario> simplifications();

  default Scenario limitedTo(int count) {
    return without(count, Integer.MAX_VALUE);
  }
}
