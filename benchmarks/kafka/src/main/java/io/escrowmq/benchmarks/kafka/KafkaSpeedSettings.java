package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * The settings of {@code ./mq bench speed} that differ from Kafka's defaults, as {@code key=value}.
 * {@code benchmarks/methodology.md} gives the reasons.
 */
final class KafkaSpeedSettings {
  /**
   * The smallest body size that counts as large. A topic with large bodies gets one partition,
   * because the disk limits the rate and one partition needs the fewest syncs.
   */
  static final int MIN_LARGE_BODY_BYTES = 512;

  static final List<String> BROKER =
      List.of(
          "socket.send.buffer.bytes=-1",
          "socket.receive.buffer.bytes=-1",
          "log.segment.delete.delay.ms=0",
          "log.initial.task.delay.ms=0");

  static final List<String> REPLICATED_BROKER =
      Stream.concat(
              BROKER.stream(),
              Stream.of(
                  "min.insync.replicas=2",
                  "replica.socket.receive.buffer.bytes=-1",
                  "replica.fetch.max.bytes=" + (8 << 20)))
          .toList();

  static final Map<String, String> SYNCED_TOPIC = Map.of("flush.messages", "1");

  static final List<String> CONSUMER =
      List.of(
          "auto.offset.reset=earliest",
          "max.poll.records=10000",
          "receive.buffer.bytes=-1",
          "fetch.max.wait.ms=50");

  /** The heap and collector flags of Kafka's start scripts. */
  private static final List<String> JVM_FLAGS =
      List.of(
          "-Xms1g",
          "-XX:+UseG1GC",
          "-XX:MaxGCPauseMillis=20",
          "-XX:InitiatingHeapOccupancyPercent=35",
          "-XX:+ExplicitGCInvokesConcurrent");

  private KafkaSpeedSettings() {}

  /**
   * Returns the JVM flags of the Kafka broker: those of the EscrowMQ server without the garbage
   * collector tuning, followed by those of Kafka's start scripts.
   */
  static List<String> jvmFlags(List<String> serverFlags) {
    String neutral = "--.*|-D.*|-Xmx.*|-XX:.Use(CompactObjectHeaders|TransparentHugePages)";
    return Stream.concat(
            serverFlags.stream().filter(flag -> flag.matches(neutral)), JVM_FLAGS.stream())
        .toList();
  }

  /** Appends the settings of a command-line option. */
  static List<String> withOverrides(
      List<String> settings, Map<String, List<String>> options, String option) {
    return Stream.concat(settings.stream(), options.getOrDefault(option, List.of()).stream())
        .toList();
  }

  static int partitions(TopicSpec topic) {
    return topic.goal() == TopicSpec.Goal.THROUGHPUT && isSmall(topic) ? 8 : 1;
  }

  static List<String> producer(TopicSpec topic) {
    int lingerMs =
        switch (topic.goal()) {
          case THROUGHPUT -> isSmall(topic) ? 20 : 5;
          case LATENCY -> 0;
        };
    return List.of(
        "acks=all",
        "batch.size=" + (1 << 20),
        "linger.ms=" + lingerMs,
        "max.request.size=" + (8 << 20),
        "buffer.memory=" + (64 << 20),
        "send.buffer.bytes=-1");
  }

  private static boolean isSmall(TopicSpec topic) {
    return topic.bodyBytes() < MIN_LARGE_BODY_BYTES;
  }
}
