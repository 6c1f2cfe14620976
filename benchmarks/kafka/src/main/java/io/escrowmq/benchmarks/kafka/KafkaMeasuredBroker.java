package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.MessageSender;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.internals.AppInfoParser;
import org.jspecify.annotations.Nullable;

/**
 * The Kafka side of {@code ./mq bench speed}: one or three brokers with Kafka's producer and
 * consumer.
 */
public final class KafkaMeasuredBroker implements MeasuredBroker {
  private static final Duration POLL_TIMEOUT = Duration.ofMillis(10);

  private final Map<String, List<String>> options;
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
  }

  private KafkaMeasuredBroker(
      int nodes,
      List<String> settings,
      Path folder,
      List<String> flags,
      Map<String, List<String>> options)
      throws IOException, InterruptedException {
    this.options = options;
    this.flags = KafkaSpeedSettings.jvmFlags(flags);
    this.tuning = withOverrides(settings, "kafka-broker-set");
    this.broker = new KafkaCluster(nodes, folder, this.flags, tuning);
  }

  private List<String> withOverrides(List<String> settings, String option) {
    return Stream.concat(settings.stream(), options.getOrDefault(option, List.of()).stream())
        .toList();
  }

  private List<String> producerSettings(TopicSpec topic) {
    return withOverrides(KafkaSpeedSettings.producer(topic), "kafka-set");
  }

  private int partitions(TopicSpec topic) {
    List<String> chosen = options.get("kafka-partitions");
    return chosen == null
        ? KafkaSpeedSettings.partitions(topic)
        : Integer.parseInt(chosen.getFirst());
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
      String producer = String.join(" ", producerSettings(use));
      lines.add(use.name() + ": partitions=" + partitions(use) + " " + producer);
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
        partitions(topic),
        topic.synced() ? KafkaSpeedSettings.SYNCED_TOPIC : Map.of());
  }

  @Override
  public MessageSender sender(TopicSpec topic) {
    return new Sender(topic, broker.client(producerSettings(topic)));
  }

  /**
   * Sends through Kafka's producer. The producer blocks while its buffer is full, so this sender
   * never refuses a message.
   */
  private static final class Sender implements MessageSender {
    private final String topic;
    private final byte[] body;
    private final KafkaProducer<byte[], byte[]> producer;

    Sender(TopicSpec topic, Map<String, Object> settings) {
      this.topic = topic.name();
      this.body = topic.body();
      this.producer =
          new KafkaProducer<>(settings, new ByteArraySerializer(), new ByteArraySerializer());
    }

    @Override
    public Future<?> trySend() {
      return producer.send(new ProducerRecord<>(topic, body));
    }

    @Override
    public boolean trySend(Consumer<@Nullable Throwable> completion) {
      var _ =
          producer.send(
              new ProducerRecord<>(topic, body), (_, failure) -> completion.accept(failure));
      return true;
    }

    @Override
    public void sendAndWait() throws ExecutionException, InterruptedException {
      trySend().get();
    }

    @Override
    public void close() {
      producer.close(Duration.ZERO);
    }
  }

  @Override
  public AutoCloseable read(TopicSpec topic, ReadListener listener) {
    AtomicBoolean closed = new AtomicBoolean();
    Thread reader = Thread.ofPlatform().daemon().start(() -> consume(topic, listener, closed::get));
    return () -> {
      closed.set(true);
      reader.join();
    };
  }

  private void consume(TopicSpec topic, ReadListener listener, BooleanSupplier closed) {
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            broker.client(KafkaSpeedSettings.CONSUMER),
            new ByteArrayDeserializer(),
            new ByteArrayDeserializer())) {
      consumer.assign(KafkaCluster.partitions(topic.name(), partitions(topic)));
      while (!closed.getAsBoolean()) {
        ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL_TIMEOUT);
        long bodyBytes = 0;
        for (ConsumerRecord<byte[], byte[]> record : records) {
          bodyBytes += record.value().length;
        }
        if (!records.isEmpty()) {
          listener.received(records.count(), bodyBytes);
        }
      }
    } catch (RuntimeException e) {
      listener.failed(e);
    }
  }

  @Override
  public long storedMessages(TopicSpec topic) throws ExecutionException, InterruptedException {
    return broker.sumOfEndOffsets(topic.name(), partitions(topic));
  }

  @Override
  public void discard(TopicSpec topic) throws ExecutionException, InterruptedException {
    broker.deleteTopic(topic.name());
  }

  @Override
  public void close() {
    broker.close();
  }
}
