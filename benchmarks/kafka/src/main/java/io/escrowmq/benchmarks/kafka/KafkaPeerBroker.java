package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.transfer.shared.PeerBroker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.utils.internals.AppInfoParser;

/** The Kafka side of {@code ./mq bench transfer}. */
public final class KafkaPeerBroker implements PeerBroker {

  private static final Duration POLL_TIMEOUT = Duration.ofMillis(500);

  /** The relay flushes after each batch, so the linger time only keeps a batch in one request. */
  private static final List<String> PRODUCER =
      List.of("acks=all", "linger.ms=100", "batch.size=16384");

  private final List<String> producerSettings;
  private final KafkaCluster broker;
  private final KafkaProducer<byte[], byte[]> producer;

  /** The service provider through which the benchmark finds this module. */
  public static final class Starter implements Provider {
    @Override
    public PeerBroker start(Path folder, List<String> flags, List<String> producerSettings)
        throws IOException, InterruptedException {
      return new KafkaPeerBroker(folder, flags, producerSettings);
    }
  }

  private KafkaPeerBroker(Path folder, List<String> flags, List<String> overrides)
      throws IOException, InterruptedException {
    this.producerSettings = Stream.concat(PRODUCER.stream(), overrides.stream()).toList();
    this.broker =
        new KafkaCluster(1, folder, KafkaSpeedSettings.jvmFlags(flags), KafkaSettings.BROKER);
    this.producer =
        new KafkaProducer<>(
            broker.client(producerSettings), new ByteArraySerializer(), new ByteArraySerializer());
  }

  @Override
  public String description() {
    return "Kafka %s, topics %s, producer %s"
        .formatted(AppInfoParser.getVersion(), KafkaSpeedSettings.SYNCED_TOPIC, producerSettings);
  }

  @Override
  public ProcessHandle process() {
    return broker.handles().getFirst();
  }

  @Override
  public void createTopic(String topic, int partitions)
      throws ExecutionException, InterruptedException {
    broker.createTopic(topic, partitions, KafkaSpeedSettings.SYNCED_TOPIC);
  }

  @Override
  public void send(String topic, List<byte[]> bodies)
      throws ExecutionException, InterruptedException {
    List<Future<?>> acknowledgements = new ArrayList<>();
    bodies.forEach(body -> acknowledgements.add(producer.send(new ProducerRecord<>(topic, body))));
    producer.flush();
    for (Future<?> acknowledgement : acknowledgements) {
      acknowledgement.get();
    }
  }

  @Override
  public void consume(
      String topic, int partition, Consumer<List<byte[]>> handler, BooleanSupplier stopped) {
    List<String> settings = List.of("auto.offset.reset=earliest", "group.id=" + topic);
    try (KafkaConsumer<byte[], byte[]> consumer =
        new KafkaConsumer<>(
            broker.client(settings), new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
      consumer.assign(List.of(new TopicPartition(topic, partition)));
      while (!stopped.getAsBoolean()) {
        List<byte[]> bodies = new ArrayList<>();
        consumer.poll(POLL_TIMEOUT).forEach(record -> bodies.add(record.value()));
        if (!bodies.isEmpty()) {
          handler.accept(bodies);
        }
      }
    }
  }

  @Override
  public void close() {
    try (broker) {
      producer.close(Duration.ZERO);
    }
  }
}
