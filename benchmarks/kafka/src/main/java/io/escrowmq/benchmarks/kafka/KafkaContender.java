package io.escrowmq.benchmarks.kafka;

import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Results;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/** The Kafka side of {@code ./mq bench streams}. */
final class KafkaContender implements Contender {
  private static final String LIBRARIES =
      "kafka-(streams|clients)|rocksdb|lz4|zstd|snappy|jackson-(core|databind|annotations)|slf4j-api|logback-";

  private final Conditions conditions;
  private final List<String> tuning = new ArrayList<>(KafkaSettings.BROKER);
  private final KafkaCluster broker;
  private final KafkaProducer<String, byte[]> backlogSender;
  private final KafkaProducer<String, byte[]> pacedSender;

  KafkaContender(Conditions conditions) throws IOException, InterruptedException {
    this.conditions = conditions;
    if (conditions.synced()) {
      tuning.add(KafkaSettings.SYNCED);
    }
    tuning.addAll(conditions.words("kafka-broker-set"));
    this.broker = new KafkaCluster(1, conditions.folder(), conditions.flags(), tuning);
    this.backlogSender = producer(KafkaSettings.BACKLOG_SENDER);
    this.pacedSender = producer(KafkaSettings.PACED_SENDER);
  }

  private KafkaProducer<String, byte[]> producer(List<String> settings) {
    return new KafkaProducer<>(
        broker.client(settings), new StringSerializer(), new ByteArraySerializer());
  }

  @Override
  public List<String> settings() {
    List<String> lines = new ArrayList<>();
    lines.add(line("broker", tuning));
    lines.add(line("application", KafkaSettings.APPLICATION));
    for (Job.Part part : Job.Part.values()) {
      lines.add(line("  " + part.name().toLowerCase(Locale.ROOT), KafkaSettings.of(part)));
    }
    if (!conditions.words("kafka-set").isEmpty()) {
      lines.add(line("  overrides", conditions.words("kafka-set")));
    }
    lines.add(line("consumer", KafkaSettings.READER));
    lines.add(line("producer, except for backlogs", KafkaSettings.PACED_SENDER));
    return lines;
  }

  private static String line(String whose, List<String> settings) {
    return whose + ": " + String.join(" ", settings);
  }

  @Override
  public ProcessHandle server() {
    return broker.handles().getFirst();
  }

  @Override
  public String address() {
    return broker.address();
  }

  @Override
  public List<String> application() {
    List<String> arguments = new ArrayList<>(conditions.flags());
    arguments.addAll(List.of("-cp", Conditions.classPath(KafkaApplication.class, LIBRARIES)));
    arguments.add(KafkaApplication.class.getName());
    arguments.add("bootstrap.servers=" + broker.address());
    arguments.add("state.dir=" + conditions.folder().resolve("state"));
    arguments.addAll(conditions.words("kafka-set"));
    return arguments;
  }

  @Override
  public void createTopic(String topic) throws ExecutionException, InterruptedException {
    broker.createTopic(topic, conditions.queues(), Map.of());
  }

  @Override
  public void sendAll(String topic, List<Message> messages)
      throws ExecutionException, InterruptedException {
    List<Future<RecordMetadata>> answers = new ArrayList<>();
    for (Message message : messages) {
      answers.add(backlogSender.send(new ProducerRecord<>(topic, message.key(), message.body())));
    }
    backlogSender.flush();
    for (Future<RecordMetadata> answer : answers) {
      answer.get();
    }
  }

  @Override
  public void send(String topic, Message message, Consumer<Throwable> failed) {
    var _ =
        pacedSender.send(
            new ProducerRecord<>(topic, message.key(), message.body()),
            (_, failure) -> {
              if (failure != null) {
                failed.accept(failure);
              }
            });
  }

  @Override
  public AutoCloseable read(Job job, Results results) {
    return new KafkaReader(broker.client(KafkaSettings.READER), job, conditions.queues(), results);
  }

  @Override
  public void close() {
    try {
      pacedSender.close(Duration.ZERO);
      backlogSender.close(Duration.ZERO);
    } finally {
      broker.close();
    }
  }
}
