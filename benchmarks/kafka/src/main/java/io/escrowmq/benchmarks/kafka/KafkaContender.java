package io.escrowmq.benchmarks.kafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Results;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.apache.kafka.common.serialization.StringSerializer;

/**
 * The Kafka side of the comparison: one process that is both broker and controller, on the loopback
 * address.
 */
final class KafkaContender implements Contender {
  private static final String HOST = "127.0.0.1";
  private static final String LIBRARIES =
      "kafka-(streams|clients)|rocksdb|lz4|zstd|snappy|jackson-(core|databind|annotations)|slf4j-api|logback-";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final Conditions conditions;
  private final List<String> tuning = new ArrayList<>(KafkaSettings.BROKER);
  private final String address;
  private final Process broker;
  private final Admin admin;
  private final KafkaProducer<String, byte[]> backlogSender;
  private final KafkaProducer<String, byte[]> pacedSender;

  KafkaContender(Conditions conditions) throws IOException, InterruptedException {
    this.conditions = conditions;
    if (conditions.synced()) {
      tuning.add(KafkaSettings.SYNCED);
    }
    tuning.addAll(conditions.words("kafka-broker-set"));
    String controller;
    try (ServerSocket one = free();
        ServerSocket other = free()) {
      this.address = HOST + ":" + one.getLocalPort();
      controller = HOST + ":" + other.getLocalPort();
    }
    this.broker = startBroker(controller);
    this.admin = Admin.create(client(List.of()));
    this.backlogSender = producer(KafkaSettings.BACKLOG_SENDER);
    this.pacedSender = producer(KafkaSettings.PACED_SENDER);
  }

  private static ServerSocket free() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private Process startBroker(String controller) throws IOException, InterruptedException {
    List<String> places =
        List.of(
            "listeners=PLAINTEXT://" + address + ",CONTROLLER://" + controller,
            "controller.quorum.voters=1@" + controller,
            "log.dirs=" + conditions.folder().resolve("server"));
    Properties settings = new Properties();
    settings.putAll(KafkaSettings.map(List.of(KafkaSettings.ALONE, places, tuning)));
    Path file = conditions.folder().resolve("server.properties");
    try (OutputStream out = Files.newOutputStream(file)) {
      settings.store(out, null);
    }
    List<String> command = new ArrayList<>(List.of(Conditions.java()));
    command.addAll(arguments(KafkaBroker.class, ""));
    command.add(file.toString());
    Path log = conditions.folder().resolve("server.log");
    Process process =
        new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!Files.readString(log, ISO_8859_1).contains(KafkaBroker.STARTED)) {
      if (process.waitFor(Duration.ofMillis(100)) || System.nanoTime() - deadline > 0) {
        process.destroyForcibly();
        throw new IOException("the Kafka broker did not start; see " + log);
      }
    }
    return process;
  }

  private List<String> arguments(Class<?> main, String libraries) {
    List<String> arguments = new ArrayList<>(conditions.flags());
    arguments.addAll(List.of("-cp", Conditions.classPath(main, libraries), main.getName()));
    return arguments;
  }

  private Map<String, Object> client(List<String> settings) {
    return KafkaSettings.map(List.of(List.of("bootstrap.servers=" + address), settings));
  }

  private KafkaProducer<String, byte[]> producer(List<String> settings) {
    return new KafkaProducer<>(client(settings), new StringSerializer(), new ByteArraySerializer());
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
    return broker.toHandle();
  }

  @Override
  public List<String> application() {
    List<String> arguments = arguments(KafkaApplication.class, LIBRARIES);
    arguments.add("bootstrap.servers=" + address);
    arguments.add("state.dir=" + conditions.folder().resolve("state"));
    arguments.addAll(conditions.words("kafka-set"));
    return arguments;
  }

  @Override
  public void createTopic(String topic) throws ExecutionException, InterruptedException {
    admin.createTopics(List.of(new NewTopic(topic, conditions.queues(), (short) 1))).all().get();
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!hasLeaders(topic)) {
      if (broker.waitFor(Duration.ofMillis(20)) || System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("the Kafka broker does not serve the topic " + topic);
      }
    }
  }

  /**
   * Returns whether the broker serves all partitions. It learns of a topic shortly after the
   * controller has created it.
   */
  private boolean hasLeaders(String topic) throws ExecutionException, InterruptedException {
    try {
      var _ = admin.listOffsets(ends(topic)).all().get();
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return false;
      }
      throw e;
    }
  }

  private Map<TopicPartition, OffsetSpec> ends(String topic) {
    return IntStream.range(0, conditions.queues())
        .boxed()
        .collect(Collectors.toMap(i -> new TopicPartition(topic, i), _ -> OffsetSpec.latest()));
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
    return new KafkaReader(client(KafkaSettings.READER), job, conditions.queues(), results);
  }

  @Override
  public void close() {
    try {
      pacedSender.close(Duration.ZERO);
      backlogSender.close(Duration.ZERO);
      admin.close(Duration.ZERO);
    } finally {
      broker.destroyForcibly().onExit().join();
    }
  }
}
