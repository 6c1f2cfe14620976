package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The validated options of {@code ./mq bench speed}.
 *
 * @param values the command-line options, without their leading dashes
 */
record SpeedOptions(Map<String, String> values) {

  static final List<String> PARTS =
      List.of(
          "idle",
          "light",
          "send",
          "tail",
          "curve",
          "single",
          "batches",
          "cluster",
          "topics",
          "backlog",
          "flood",
          "replicas",
          "shards",
          "empty",
          "cold",
          "fresh");

  /** The largest body that fits into one of Kafka's record batches with room to spare. */
  private static final int MAX_BODY_BYTES = 1_000_000;

  private static final Set<String> TEXTS =
      Set.of(
          "dir",
          "plots",
          "what",
          "side",
          "sizes",
          "loads",
          "rocketmq",
          "mosquitto",
          "baseline-jar",
          "server-flags",
          "client-flags",
          "set",
          "kafka-set",
          "kafka-broker-set");

  /** The options that take one number. */
  private static final Map<String, NumberOption> NUMBERS =
      Map.ofEntries(
          Map.entry("seconds", new NumberOption(1, 2)),
          Map.entry("latency-seconds", new NumberOption(1, 4)),
          Map.entry("warm-seconds", new NumberOption(0, 10)),
          Map.entry("first-seconds", new NumberOption(1, 30)),
          Map.entry("idle-seconds", new NumberOption(0, 10)),
          Map.entry("turns", new NumberOption(1, 3)),
          Map.entry("kafka-every", new NumberOption(1, 1)),
          Map.entry("size", new NumberOption(1, 1_024)),
          Map.entry("turn-messages", new NumberOption(1, 1_000_000)),
          Map.entry("top-rate", new NumberOption(0, 0)),
          Map.entry("rate", new NumberOption(1, 10_000)),
          Map.entry("light-rate", new NumberOption(1, 2_000)),
          Map.entry("quota", new NumberOption(1, 20_000)),
          Map.entry("in-flight", new NumberOption(1, 1_024)),
          Map.entry("retention-mb", new NumberOption(64, 2_048)),
          Map.entry("cold-mb", new NumberOption(1, 10_240)),
          Map.entry("backlog-mb", new NumberOption(1, 16_384)),
          Map.entry("topics", new NumberOption(1, 10_000)),
          Map.entry("kafka-partitions", new NumberOption(1, 1)));

  private record NumberOption(int min, int defaultValue) {}

  /**
   * Parses the command-line options.
   *
   * @throws IllegalArgumentException if an option is unknown or invalid
   */
  static SpeedOptions parse(Map<String, String> values) {
    SpeedOptions options = new SpeedOptions(Map.copyOf(values));
    for (String name : values.keySet()) {
      if (NUMBERS.containsKey(name)) {
        int _ = options.number(name);
      } else if (!TEXTS.contains(name)) {
        throw new IllegalArgumentException("speed has no option --" + name);
      }
    }
    var _ = List.of(options.parts(), options.sides(), options.sizes(), options.loadPercents());
    int _ = options.bodyBytes();
    for (String name : List.of("set", "kafka-set", "kafka-broker-set")) {
      if (!options.words(name).stream().allMatch(setting -> setting.indexOf('=') > 0)) {
        throw new IllegalArgumentException("--" + name + " takes 'KEY=VALUE KEY=VALUE'");
      }
    }
    return options;
  }

  /** Returns these options with the defaults of one part. */
  SpeedOptions withDefaults(Map<String, String> defaults) {
    Map<String, String> merged = new HashMap<>(defaults);
    merged.putAll(values);
    return new SpeedOptions(merged);
  }

  /** Returns the measurements that {@code --what} selects, in the order in which they run. */
  List<String> parts() {
    return BenchmarkSetup.chosen(values, "what", PARTS);
  }

  List<String> sides() {
    List<String> sides =
        BenchmarkSetup.chosen(values, "side", List.of("escrowmq", "kafka", "kafka-written"));
    if (!sides.contains("escrowmq")) {
      throw new IllegalArgumentException("--side must include escrowmq");
    }
    return sides;
  }

  /** Returns the body sizes of the parts {@code send} and {@code replicas}. */
  List<Integer> sizes() {
    return numbers("sizes", "100,1024,8192", MAX_BODY_BYTES);
  }

  /** Returns the loads of the part {@code curve}, in percent of the top rate. */
  List<Integer> loadPercents() {
    return numbers("loads", "5,25,50,75", 100);
  }

  /**
   * Returns the value of {@code --size}: the body size in the measurements that use a single size.
   */
  int bodyBytes() {
    return inRange("size", Integer.toString(number("size")), 1, MAX_BODY_BYTES);
  }

  int number(String name) {
    NumberOption option = Optional.ofNullable(NUMBERS.get(name)).orElseThrow();
    String text = values.getOrDefault(name, Integer.toString(option.defaultValue()));
    return inRange(name, text, option.min(), 999_999_999);
  }

  Duration seconds(String name) {
    return Duration.ofSeconds(number(name));
  }

  /** Returns the value of an option whose unit is MiB, in bytes. */
  long bytes(String name) {
    return (long) number(name) << 20;
  }

  Optional<Path> path(String name) {
    return Optional.ofNullable(values.get(name)).map(path -> Path.of(path).toAbsolutePath());
  }

  /** Returns the space-separated values of an option. */
  List<String> words(String name) {
    return Stream.of(values.getOrDefault(name, "").split(" "))
        .filter(word -> !word.isEmpty())
        .toList();
  }

  Map<String, List<String>> allWords() {
    return values.keySet().stream().collect(Collectors.toMap(name -> name, this::words));
  }

  private List<Integer> numbers(String name, String defaultValue, int max) {
    return Stream.of(values.getOrDefault(name, defaultValue).split(",", -1))
        .map(text -> inRange(name, text, 1, max))
        .sorted()
        .toList();
  }

  private static int inRange(String name, String text, int min, int max) {
    if (!text.matches("[0-9]{1,9}")
        || Integer.parseInt(text) < min
        || Integer.parseInt(text) > max) {
      throw new IllegalArgumentException(
          "--%s takes numbers from %s to %s, not '%s'".formatted(name, min, max, text));
    }
    return Integer.parseInt(text);
  }
}
