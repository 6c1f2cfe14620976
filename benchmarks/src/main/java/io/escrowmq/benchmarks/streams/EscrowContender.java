package io.escrowmq.benchmarks.streams;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.streams.shared.Conditions;
import io.escrowmq.benchmarks.streams.shared.Contender;
import io.escrowmq.benchmarks.streams.shared.Job;
import io.escrowmq.benchmarks.streams.shared.Results;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Received;
import io.escrowmq.light.Subscription;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spi.storage.Message;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

/** The EscrowMQ side of the comparison: a server and the light client. */
final class EscrowContender implements Contender {
  private static final String LIBRARIES =
      "escrowmq-(stream|light|codec)|jackson-(core|databind|annotations)|slf4j-api|logback-";
  static final int READ_BATCH_SIZE = 1_024;

  private final Conditions conditions;
  private final Class<?> program;
  private final List<String> settings = new ArrayList<>();
  private final ServerProcess server;
  private final EscrowClient client;

  /**
   * Limits the unacknowledged sends to fewer than the client's maximum. At the limit a send then
   * blocks, as in Kafka's producer, instead of being refused.
   */
  private final Semaphore sendPermits = new Semaphore(8_000);

  /**
   * Maps the window start in a result's ordering key from its text to milliseconds, because parsing
   * the text for each result is slow.
   */
  private final Map<String, Long> windowStarts = new ConcurrentHashMap<>();

  /**
   * Starts the EscrowMQ server. {@code program} is the main class of the stream application to
   * measure.
   */
  record Starter(String name, Class<?> program) implements Provider {

    @Override
    public Contender start(Conditions conditions) {
      return new EscrowContender(conditions, program);
    }
  }

  private EscrowContender(Conditions conditions, Class<?> program) {
    this.program = program;
    this.conditions = conditions;
    settings.add("storage.durability=" + (conditions.synced() ? "durable" : "written"));
    settings.addAll(conditions.words("set"));
    List<String> flags = flags("server-flags");
    flags.addAll(0, ServerFlags.escrowMqOnly());
    // The server has its own logging configuration.
    flags.removeIf(flag -> flag.startsWith("-Dlogback."));
    this.server =
        BenchmarkSetup.server(
            conditions.folder().resolve("server"),
            flags,
            settings.stream().map(setting -> "--escrowmq." + setting).toList());
    this.client = EscrowClient.at(server.nameServer()).timeout(Duration.ofMinutes(1)).start();
  }

  private List<String> flags(String option) {
    List<String> flags = new ArrayList<>(conditions.flags());
    flags.addAll(conditions.words(option));
    return flags;
  }

  @Override
  public List<String> settings() {
    return List.of(
        "server: " + withFlags(String.join(" ", settings), "server-flags"),
        "application: " + withFlags("default settings", "app-flags"));
  }

  private String withFlags(String text, String option) {
    return (text + " " + String.join(" ", conditions.words(option))).strip();
  }

  @Override
  public ProcessHandle server() {
    return ProcessHandle.of(server.pid())
        .orElseThrow(() -> new IllegalStateException("the server has exited: " + server.logTail()));
  }

  @Override
  public String address() {
    return server.nameServer();
  }

  @Override
  public List<String> application() {
    List<String> arguments = flags("app-flags");
    if (program == EscrowSqlApplication.class
        && !String.join(" ", arguments).matches(".*\\+Use\\w+GC.*")) {
      // Use the same garbage collector as the worker process that runs SQL jobs.
      arguments.addAll(0, List.of("-XX:+UseSerialGC", "-Xms1g"));
    }
    arguments.addAll(
        List.of(
            "-cp",
            Conditions.classPath(program, program == EscrowSqlApplication.class ? "" : LIBRARIES),
            program.getName(),
            server.nameServer()));
    return arguments;
  }

  @Override
  public void createTopic(String topic) {
    String json = "{\"name\":\"" + topic + "\",\"queues\":" + conditions.queues() + "}";
    String response = server.request("POST", "/api/v1/topics", json);
    if (!response.contains("\"name\":\"" + topic + "\"")) {
      throw new IllegalStateException(
          "the server did not create the topic " + json + ": " + response);
    }
  }

  @Override
  public void sendAll(String topic, List<Message> messages) {
    client
        .sendEach(messages.stream().map(message -> outgoing(topic, message)).toList())
        .forEach(CompletableFuture::join);
  }

  @Override
  public void send(String topic, Message message, Consumer<Throwable> failed) {
    sendPermits.acquireUninterruptibly();
    var _ =
        client
            .sendAsync(outgoing(topic, message))
            .whenComplete((_, failure) -> {
              sendPermits.release();
              if (failure != null) {
                failed.accept(failure);
              }
            });
  }

  private static Outgoing outgoing(String topic, Message message) {
    return Outgoing.to(topic, message.body()).orderedBy(message.key());
  }

  @Override
  public AutoCloseable read(Job job, Results results) {
    Subscription subscription =
        client.listen(
            Listening.to(job.output(), job.name() + "-reader").byQueue().ordered().concurrency(1),
            READ_BATCH_SIZE,
            messages -> {
              try {
                messages.forEach(message -> reportResult(job.shape(), message, results));
              } catch (RuntimeException e) {
                results.failed(e);
              }
            });
    if (!subscription.awaitStart(ApplicationProcess.TIMEOUT)) {
      throw new IllegalStateException(
          job.output() + " cannot be read: " + subscription.lastError());
    }
    return subscription;
  }

  private void reportResult(Job.Shape shape, Received message, Results results) {
    if (!shape.counts()) {
      results.fee(message.body());
      return;
    }
    String key = message.orderingKey().orElseThrow();
    long count = Long.parseLong(message.text());
    if (shape == Job.Shape.COUNT) {
      results.count(key, Results.NO_WINDOW, count);
      return;
    }
    int slash = key.indexOf('/');
    long startMs =
        windowStarts.computeIfAbsent(
            key.substring(slash + 1, key.lastIndexOf('/')),
            start -> Instant.parse(start).toEpochMilli());
    results.count(key.substring(0, slash), startMs, count);
  }

  /** Stops the server gracefully, so that a flight recording is written. */
  @Override
  public void close() {
    try (server) {
      client.close();
      server.stop();
    }
  }
}
