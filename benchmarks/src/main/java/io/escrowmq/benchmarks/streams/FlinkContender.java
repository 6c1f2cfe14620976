package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.harness.KafkaModule;
import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.FlinkSettings;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Results;
import io.escrowmq.spi.storage.Message;
import java.io.File;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The Flink side of {@code ./mq bench sql}: Kafka's broker and clients, with the application in
 * {@code benchmarks/flink}.
 */
record FlinkContender(Contender kafka, Conditions conditions, Path built) implements Contender {
  record Starter(Provider kafka) implements Provider {
    @Override
    public String name() {
      return "Flink on Kafka";
    }

    @Override
    public Contender start(Conditions conditions) throws Exception {
      Path built = KafkaModule.buildDirectory("Flink", "../flink");
      return new FlinkContender(kafka.start(conditions), conditions, built);
    }
  }

  @Override
  public List<String> settings() {
    List<String> lines = new ArrayList<>(kafka.settings());
    lines.removeIf(it -> !it.matches("(broker|consumer|producer).*"));
    lines.add("Flink, backlog: " + String.join(" ", FlinkSettings.of(Job.Part.BACKLOG)));
    lines.add("Flink, latency: " + String.join(" ", FlinkSettings.of(Job.Part.LATENCY)));
    conditions.words("flink-set").forEach(it -> lines.add("Flink, override: " + it));
    return lines;
  }

  @Override
  public List<String> application() {
    List<String> arguments = new ArrayList<>(conditions.flags());
    // Allocate the heap at startup, as Flink's start scripts do for a task manager.
    arguments.add("-Xms1g");
    arguments.addAll(conditions.words("flink-flags"));
    arguments.addAll(
        List.of(
            "--add-opens=java.base/java.util=ALL-UNNAMED",
            "-cp",
            built.resolve("classes") + File.pathSeparator + built.resolve("lib/*"),
            "io.escrowmq.benchmarks.flink.FlinkApplication",
            address(),
            "execution.checkpointing.dir=" + conditions.folder().resolve("checkpoints").toUri()));
    arguments.addAll(conditions.words("flink-set"));
    return arguments;
  }

  @Override
  public ProcessHandle server() {
    return kafka.server();
  }

  @Override
  public String address() {
    return kafka.address();
  }

  @Override
  public void createTopic(String topic) throws Exception {
    kafka.createTopic(topic);
  }

  @Override
  public void sendAll(String topic, List<Message> messages) throws Exception {
    kafka.sendAll(topic, messages);
  }

  @Override
  public void send(String topic, Message message, Consumer<Throwable> failed) {
    kafka.send(topic, message, failed);
  }

  @Override
  public AutoCloseable read(Job job, Results results) {
    return kafka.read(job, results);
  }

  @Override
  public void close() {
    kafka.close();
  }
}
