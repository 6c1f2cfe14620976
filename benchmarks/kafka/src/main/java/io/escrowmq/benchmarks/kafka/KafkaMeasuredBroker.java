package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.speed.shared.BrokerClients;
import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/**
 * The Kafka side of {@code ./mq bench speed}: one or three brokers with Kafka's producer and
 * consumer.
 */
public final class KafkaMeasuredBroker implements MeasuredBroker {
  private final KafkaSpeedClients clients;
  private final List<String> flags;
  private final List<String> tuning;
  private final KafkaCluster broker;

  /** The service provider through which the benchmark finds this module. */
  public static final class Starter implements Provider {
    @Override
    public MeasuredBroker start(Path folder, List<String> flags, Map<String, List<String>> options)
        throws IOException, InterruptedException {
      return new KafkaMeasuredBroker(1, KafkaSpeedSettings.BROKER, folder, flags, options);
    }

    @Override
    public MeasuredBroker startReplicated(
        Path folder, List<String> flags, Map<String, List<String>> options)
        throws IOException, InterruptedException {
      return new KafkaMeasuredBroker(
          3, KafkaSpeedSettings.REPLICATED_BROKER, folder, flags, options);
    }

    @Override
    public BrokerClients connect(String bootstrapAddress, Map<String, List<String>> options) {
      return new KafkaSpeedClients(bootstrapAddress, options);
    }
  }

  private KafkaMeasuredBroker(
      int nodes,
      List<String> settings,
      Path folder,
      List<String> flags,
      Map<String, List<String>> options)
      throws IOException, InterruptedException {
    this.flags = KafkaSpeedSettings.jvmFlags(flags);
    this.tuning = KafkaSpeedSettings.withOverrides(settings, options, "kafka-broker-set");
    this.broker = new KafkaCluster(nodes, folder, this.flags, tuning);
    this.clients = new KafkaSpeedClients(broker.address(), options);
  }

  @Override
  public String name() {
    return "Kafka " + AppInfoParser.getVersion();
  }

  @Override
  public List<String> settings() {
    List<String> lines = new ArrayList<>();
    lines.add("JVM: " + String.join(" ", flags));
    lines.add("broker: " + String.join(" ", tuning));
    lines.add("synced topics: " + KafkaSpeedSettings.SYNCED_TOPIC);
    int large = KafkaSpeedSettings.MIN_LARGE_BODY_BYTES;
    for (TopicSpec use :
        List.of(
            new TopicSpec("throughput, small bodies", 1, TopicSpec.Goal.THROUGHPUT, true),
            new TopicSpec(
                "throughput, from " + large + " B", large, TopicSpec.Goal.THROUGHPUT, true),
            new TopicSpec("latency", 1, TopicSpec.Goal.LATENCY, true))) {
      String producer = String.join(" ", clients.producerSettings(use));
      lines.add(use.name() + ": partitions=" + clients.partitions(use) + " " + producer);
    }
    lines.add("consumer: " + String.join(" ", KafkaSpeedSettings.CONSUMER));
    return lines;
  }

  @Override
  public List<ProcessHandle> processes() {
    return broker.handles();
  }

  @Override
  public Path directory() {
    return broker.directory();
  }

  @Override
  public void createTopic(TopicSpec topic) throws ExecutionException, InterruptedException {
    broker.createTopic(
        topic.name(),
        clients.partitions(topic),
        topic.synced() ? KafkaSpeedSettings.SYNCED_TOPIC : Map.of());
  }

  @Override
  public String bootstrapAddress() {
    return broker.address();
  }

  @Override
  public MessageSender sender(TopicSpec topic) {
    return clients.sender(topic);
  }

  @Override
  public AutoCloseable read(TopicSpec topic, ReadListener listener) {
    return clients.read(topic, listener);
  }

  @Override
  public long storedMessages(TopicSpec topic) throws ExecutionException, InterruptedException {
    return broker.sumOfEndOffsets(topic.name(), clients.partitions(topic));
  }

  @Override
  public void discard(TopicSpec topic) throws ExecutionException, InterruptedException {
    broker.deleteTopic(topic.name());
  }

  @Override
  public void stopLeader(TopicSpec topic) throws ExecutionException, InterruptedException {
    broker.stopLeader(topic.name());
    // The admin client retries until every partition has a leader.
    long _ = storedMessages(topic);
  }

  @Override
  public void close() {
    broker.close();
  }
}
