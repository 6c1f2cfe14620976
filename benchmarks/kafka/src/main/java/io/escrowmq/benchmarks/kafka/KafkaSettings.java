package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.streams.shared.Job;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * All settings that differ from Kafka's defaults, as {@code key=value}. {@code
 * benchmarks/methodology.md} gives the reasons.
 */
final class KafkaSettings {
  /** The settings of every node. Internal topics have one replica, so that one node suffices. */
  static final List<String> NODE =
      List.of(
          "process.roles=broker,controller",
          "controller.listener.names=CONTROLLER",
          "listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
          "offsets.topic.replication.factor=1",
          "transaction.state.log.replication.factor=1",
          "transaction.state.log.min.isr=1",
          "share.coordinator.state.topic.replication.factor=1",
          "share.coordinator.state.topic.min.isr=1",
          "auto.create.topics.enable=false");

  static final List<String> BROKER =
      List.of(
          "offsets.topic.num.partitions=4",
          "transaction.state.log.num.partitions=4",
          // With a delay of 0, the first stream thread would start alone, and a rebalance would
          // occur during the measurement.
          "group.initial.rebalance.delay.ms=300",
          "add.partitions.to.txn.retry.backoff.ms=1");

  /** Syncs every message. This becomes the default for all topics, including the internal ones. */
  static final String SYNCED = "log.flush.interval.messages=1";

  static final List<String> APPLICATION =
      List.of(
          "processing.guarantee=exactly_once_v2",
          "num.stream.threads=" + Runtime.getRuntime().availableProcessors(),
          "statestore.cache.max.bytes=" + (256 << 20),
          "max.task.idle.ms=-1",
          "poll.ms=10",
          "retry.backoff.ms=2",
          "producer.batch.size=200000",
          "consumer.fetch.max.wait.ms=50",
          "main.consumer.group.instance.id=instance",
          "main.consumer.session.timeout.ms=6000",
          "main.consumer.heartbeat.interval.ms=500");

  static final List<String> READER =
      List.of(
          "isolation.level=read_committed",
          "auto.offset.reset=earliest",
          "max.poll.records=10000",
          "fetch.max.wait.ms=50");

  static final List<String> BACKLOG_SENDER = List.of("batch.size=200000", "linger.ms=100");
  static final List<String> PACED_SENDER = List.of("linger.ms=0");

  private KafkaSettings() {}

  /**
   * Returns the Kafka Streams settings for one measurement. Each measurement has its own, because
   * settings such as the commit interval trade throughput against latency.
   */
  static List<String> of(Job.Part part) {
    return switch (part) {
      case BACKLOG ->
          List.of(
              "commit.interval.ms=500",
              "consumer.max.poll.records=5000",
              "buffered.records.per.partition=10000");
      case LATENCY -> List.of("commit.interval.ms=10");
      case KILL ->
          List.of(
              "commit.interval.ms=100",
              "enable.transactional.statestores=true",
              "rocksdb.config.setter=" + FrequentFlushConfigSetter.class.getName());
    };
  }

  /** Merges the lists into a map. If a key occurs twice, the later value wins. */
  static Map<String, Object> map(List<List<String>> lists) {
    Map<String, Object> all = new LinkedHashMap<>();
    for (List<String> settings : lists) {
      for (String setting : settings) {
        String[] halves = setting.split("=", 2);
        if (halves.length != 2) {
          throw new IllegalArgumentException(
              "a Kafka setting must have the form KEY=VALUE, but was " + setting);
        }
        all.put(halves[0], halves[1]);
      }
    }
    return all;
  }
}
