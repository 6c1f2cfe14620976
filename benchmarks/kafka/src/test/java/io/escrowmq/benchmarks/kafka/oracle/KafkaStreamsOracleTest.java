package io.escrowmq.benchmarks.kafka.oracle;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.benchmarks.kafka.oracle.TopologyPair.Comparison;
import io.escrowmq.streams.TestStreams;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.TreeMap;
import org.apache.kafka.common.serialization.LongDeserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.TopologyTestDriver;
import org.apache.kafka.streams.state.BuiltInDslStoreSuppliers;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Random topologies give the results of Kafka Streams, apart from the differences that {@code
 * docs/guide/from-kafka-streams.md} lists.
 */
@Tag("campaign")
final class KafkaStreamsOracleTest {
  private static final int MESSAGES = 50;

  @TempDir Path stateDirectory;

  private long comparedResults;

  /** A result. The value of a deletion is {@code null} as text. */
  private record Result(String key, String value, long timeMs) {}

  @Test
  void randomTopologiesGiveTheResultsOfKafkaStreams() {
    long first = Long.getLong("escrowmq.seed", new Random().nextInt());
    int rounds = Integer.getInteger("escrowmq.rounds", 1_000);
    System.out.println("topologies for Kafka Streams from seed " + first);
    for (long seed = first; seed < first + rounds; seed++) {
      run(seed);
    }
    System.out.println("compared " + comparedResults + " results");
    assertThat(comparedResults).isPositive();
  }

  private Properties settings() {
    Properties settings = new Properties();
    settings.put(StreamsConfig.STATE_DIR_CONFIG, stateDirectory.toString());
    settings.put(StreamsConfig.DEFAULT_KEY_SERDE_CLASS_CONFIG, Serdes.StringSerde.class);
    settings.put(StreamsConfig.DEFAULT_VALUE_SERDE_CLASS_CONFIG, Serdes.LongSerde.class);
    settings.put(StreamsConfig.STATESTORE_CACHE_MAX_BYTES_CONFIG, 0);
    settings.put(
        StreamsConfig.DSL_STORE_SUPPLIERS_CLASS_CONFIG,
        BuiltInDslStoreSuppliers.InMemoryDslStoreSuppliers.class);
    // By default, Kafka looks for unmatched events of a join only once per second of its clock.
    settings.put(
        StreamsConfig.InternalConfig.EMIT_INTERVAL_MS_KSTREAMS_OUTER_JOIN_SPURIOUS_RESULTS_FIX, 0L);
    return settings;
  }

  private void run(long seed) {
    Random random = new Random(seed * 0x9E3779B97F4A7C15L);
    TopologyPair pair = new TopologyPair(random);
    String run = "seed " + seed + "\n" + pair.escrow.describe().replaceAll("(?s)flowchart.*", "");
    TestStreams escrow = TestStreams.of(pair.escrow);
    try (TopologyTestDriver kafka = new TopologyTestDriver(pair.kafka.build(), settings())) {
      Runnable sends =
          () -> {
            for (int i = 0; i < MESSAGES; i++) {
              escrow.advance(
                  Duration.ofSeconds(1 + random.nextInt(random.nextInt(8) == 0 ? 20 : 2)));
              send(escrow, kafka, random);
            }
          };
      if (random.nextBoolean()) {
        escrow.together(sends);
      } else {
        sends.run();
      }
      escrow.crash();
      escrow.advance(Duration.ofDays(1));
      TopologyPair.STREAMS.forEach(it -> pipe(kafka, it, TopologyPair.FLUSH, 1L, escrow.now()));
      pair.outputs.forEach((topic, comparison) -> {
        List<String> expected = summary(results(kafka, topic, comparison), comparison);
        assertThat(summary(results(escrow, topic), comparison))
            .as("%s of %s, %s", comparison, topic, run)
            .isEqualTo(expected);
        comparedResults += expected.size();
      });
    }
  }

  /** Sends an event that is up to 5 s old, a row, or a deletion to both libraries. */
  private static void send(TestStreams escrow, TopologyTestDriver kafka, Random random) {
    String key = "k" + random.nextInt(5);
    long number = 1L + random.nextInt(20);
    if (random.nextInt(5) < 3) {
      String topic = TopologyPair.STREAMS.get(random.nextInt(2));
      Instant time = escrow.now().minusSeconds(random.nextInt(6));
      escrow.send(topic, new TopologyPair.Event(key, number, time.toEpochMilli()));
      pipe(kafka, topic, key, number, time);
    } else if (random.nextInt(4) == 0) {
      String topic = TopologyPair.TABLES.get(random.nextInt(2));
      escrow.delete(topic, key);
      pipe(kafka, topic, key, null, escrow.now());
    } else {
      String topic = TopologyPair.TABLES.get(random.nextInt(2));
      escrow.send(topic, key, number);
      pipe(kafka, topic, key, number, escrow.now());
    }
  }

  private static void pipe(
      TopologyTestDriver kafka, String topic, String key, Long value, Instant time) {
    kafka
        .createInputTopic(topic, new StringSerializer(), new LongSerializer())
        .pipeInput(key, value, time);
  }

  private static List<Result> results(TestStreams escrow, String topic) {
    return escrow.results(topic, TopologyPair.TEXT).stream()
        .map(it -> {
          String[] parts = it.value().orElseThrow().split("=", -1);
          return new Result(parts[0], parts[1], it.time().toEpochMilli());
        })
        .toList();
  }

  private static List<Result> results(
      TopologyTestDriver kafka, String topic, Comparison comparison) {
    return kafka
        .createOutputTopic(topic, new StringDeserializer(), new LongDeserializer())
        .readRecordsToList()
        .stream()
        .map(it -> new Result(it.key(), String.valueOf(it.value()), it.timestamp()))
        // A window's time is that of its last event.
        .filter(it ->
            comparison != Comparison.FINAL_TRAILING_WINDOWS || it.key().endsWith("/" + it.timeMs()))
        .toList();
  }

  private static List<String> summary(List<Result> results, Comparison comparison) {
    return switch (comparison) {
      case EVENTS_WITH_TIMES -> results.stream().map(Result::toString).sorted().toList();
      case EVENTS -> results.stream().map(it -> it.key() + "=" + it.value()).sorted().toList();
      case CHANGES ->
          changes(results).entrySet().stream()
              .flatMap(row -> row.getValue().stream().skip(1).map(it -> row.getKey() + "=" + it))
              .toList();
      case FINAL_ROWS, FINAL_WINDOWS, FINAL_TRAILING_WINDOWS ->
          changes(results).entrySet().stream()
              .map(row -> row.getKey() + "=" + row.getValue().getLast())
              .filter(it -> !it.endsWith("=null"))
              .toList();
    };
  }

  /** Returns the distinct consecutive values of each key, beginning with its absence. */
  private static Map<String, List<String>> changes(List<Result> results) {
    Map<String, List<String>> changes = new TreeMap<>();
    for (Result result : results) {
      List<String> values =
          changes.computeIfAbsent(result.key(), key -> new ArrayList<>(List.of("null")));
      if (!values.getLast().equals(result.value())) {
        values.add(result.value());
      }
    }
    return changes;
  }
}
