package io.escrowmq.benchmarks.streams.shared;

import java.time.Duration;

/**
 * A job for an application to run.
 *
 * @param name the application name
 * @param input the input topic
 * @param rekey whether the input keys differ from the aggregation keys
 */
public record Job(String name, String input, Shape shape, Part part, boolean rekey) {
  public static final Duration WINDOW = Duration.ofSeconds(10);

  /** The topology of the job. */
  public enum Shape {
    STATELESS,
    COUNT,
    WINDOWED,
    FILTER,
    WINDOW,
    JOIN,
    PATTERN;

    /** Returns whether the job is one of the {@link SqlQueries}. */
    public boolean isSql() {
      return compareTo(FILTER) >= 0;
    }

    /**
     * Returns whether the results are counts; otherwise they have the form of a {@link
     * Payment.Fee}.
     */
    public boolean counts() {
      return this == COUNT || this == WINDOWED;
    }
  }

  /**
   * The measurement that the job belongs to. A system may use different settings for each
   * measurement.
   */
  public enum Part {
    BACKLOG,
    LATENCY,
    KILL
  }

  public String output() {
    return name + "-results";
  }

  /**
   * Returns the grace period of a window. It is one hour if the job repartitions its input ({@code
   * rekey}), because Kafka Streams would otherwise treat the events of a slower partition as late.
   */
  public Duration grace() {
    return rekey ? Duration.ofHours(1) : WINDOW;
  }

  /** Returns the line that passes this job to an application process. */
  public String line() {
    return String.join(" ", name, input, shape.name(), part.name(), Boolean.toString(rekey));
  }

  static Job parse(String line) {
    String[] words = line.split(" ", -1);
    return new Job(
        words[0],
        words[1],
        Shape.valueOf(words[2]),
        Part.valueOf(words[3]),
        Boolean.parseBoolean(words[4]));
  }
}
