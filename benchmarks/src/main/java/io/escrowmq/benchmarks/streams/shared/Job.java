package io.escrowmq.benchmarks.streams.shared;

import java.time.Duration;

/**
 * What an application is to run.
 *
 * @param name of the application
 * @param input a topic
 * @param rekey whether the input has other keys than those that are counted
 */
public record Job(String name, String input, Shape shape, Part part, boolean rekey) {
  public static final Duration WINDOW = Duration.ofSeconds(10);

  /** A topology. */
  public enum Shape {
    STATELESS,
    COUNT,
    WINDOWED
  }

  /** What is measured. A side may have other settings for each. */
  public enum Part {
    BACKLOG,
    LATENCY,
    KILL
  }

  public String output() {
    return name + "-results";
  }

  /** Behind a repartition topic, Kafka Streams takes the events of a slower partition for late. */
  public Duration grace() {
    return rekey ? Duration.ofHours(1) : WINDOW;
  }

  /** As an application is told it. */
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
