package io.escrowmq.benchmarks.kafka;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.escrowmq.benchmarks.streams.shared.Conditions;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.ExecutionException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ListOffsetsResult.ListOffsetsResultInfo;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;

/**
 * One Kafka process that is both broker and controller, on the loopback address, with an admin
 * client. Not thread-safe.
 */
final class KafkaProcess implements AutoCloseable {
  private static final String HOST = "127.0.0.1";
  private static final Duration START_TIMEOUT = Duration.ofMinutes(3);

  private final Path folder;
  private final String address;
  private final Process broker;
  private final Admin admin;

  /**
   * Starts the broker and waits until it accepts clients.
   *
   * @param flags the JVM flags
   * @param tuning the broker settings as {@code key=value}
   */
  KafkaProcess(Path folder, List<String> flags, List<String> tuning)
      throws IOException, InterruptedException {
    this.folder = folder;
    String controller;
    try (ServerSocket one = free();
        ServerSocket other = free()) {
      this.address = HOST + ":" + one.getLocalPort();
      controller = HOST + ":" + other.getLocalPort();
    }
    this.broker = start(flags, writeSettings(controller, tuning));
    this.admin = Admin.create(client(List.of()));
  }

  private static ServerSocket free() throws IOException {
    return new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
  }

  private Path writeSettings(String controller, List<String> tuning) throws IOException {
    List<String> places =
        List.of(
            "listeners=PLAINTEXT://" + address + ",CONTROLLER://" + controller,
            "controller.quorum.voters=1@" + controller,
            "log.dirs=" + directory());
    Properties settings = new Properties();
    settings.putAll(KafkaSettings.map(List.of(KafkaSettings.ALONE, places, tuning)));
    Path file = folder.resolve("server.properties");
    try (OutputStream out = Files.newOutputStream(file)) {
      settings.store(out, null);
    }
    return file;
  }

  private Process start(List<String> flags, Path settings)
      throws IOException, InterruptedException {
    List<String> command = new ArrayList<>(List.of(Conditions.java()));
    command.addAll(flags);
    command.addAll(List.of("-cp", Conditions.classPath(KafkaBroker.class, "")));
    command.addAll(List.of(KafkaBroker.class.getName(), settings.toString()));
    Path log = folder.resolve("server.log");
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

  String address() {
    return address;
  }

  /** Returns the broker's log directory. */
  Path directory() {
    return folder.resolve("server");
  }

  ProcessHandle handle() {
    return broker.toHandle();
  }

  /** Returns the configuration of a client of this broker. */
  Map<String, Object> client(List<String> settings) {
    return KafkaSettings.map(List.of(List.of("bootstrap.servers=" + address), settings));
  }

  /** Creates a topic and waits until the broker serves all its partitions. */
  void createTopic(String topic, int partitions, Map<String, String> settings)
      throws ExecutionException, InterruptedException {
    NewTopic request = new NewTopic(topic, partitions, (short) 1).configs(settings);
    admin.createTopics(List.of(request)).all().get();
    long deadline = System.nanoTime() + START_TIMEOUT.toNanos();
    while (!hasLeaders(topic, partitions)) {
      if (broker.waitFor(Duration.ofMillis(20)) || System.nanoTime() - deadline > 0) {
        throw new IllegalStateException("the Kafka broker does not serve the topic " + topic);
      }
    }
  }

  /**
   * Returns whether the broker serves all partitions of the topic. The broker learns of a topic
   * only shortly after the controller has created it.
   */
  private boolean hasLeaders(String topic, int partitions)
      throws ExecutionException, InterruptedException {
    try {
      long _ = sumOfEndOffsets(topic, partitions);
      return true;
    } catch (ExecutionException e) {
      if (e.getCause() instanceof UnknownTopicOrPartitionException) {
        return false;
      }
      throw e;
    }
  }

  long sumOfEndOffsets(String topic, int partitions)
      throws ExecutionException, InterruptedException {
    Map<TopicPartition, OffsetSpec> ends =
        partitions(topic, partitions).stream()
            .collect(Collectors.toMap(partition -> partition, _ -> OffsetSpec.latest()));
    return admin.listOffsets(ends).all().get().values().stream()
        .mapToLong(ListOffsetsResultInfo::offset)
        .sum();
  }

  static List<TopicPartition> partitions(String topic, int count) {
    return IntStream.range(0, count).mapToObj(i -> new TopicPartition(topic, i)).toList();
  }

  void deleteTopic(String topic) throws ExecutionException, InterruptedException {
    admin.deleteTopics(List.of(topic)).all().get();
  }

  @Override
  public void close() {
    try {
      admin.close(Duration.ZERO);
    } finally {
      broker.destroyForcibly().onExit().join();
    }
  }
}
