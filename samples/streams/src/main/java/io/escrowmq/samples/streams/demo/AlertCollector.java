package io.escrowmq.samples.streams.demo;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Subscription;
import io.escrowmq.samples.demo.ConditionPoller;
import io.escrowmq.samples.demo.DemoFailure;
import io.escrowmq.samples.streams.FraudAlert;
import io.escrowmq.samples.streams.FraudAlert.Alert;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Streams;
import io.escrowmq.streams.Task;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Reads the final content of the alert topic, after all other instances have stopped. */
record AlertCollector(ServerProcess server, EscrowClient client) {
  private static final Duration QUIET_PERIOD = Duration.ofSeconds(2);

  /** How long to wait for missing alerts after all tasks have caught up. */
  private static final Duration MISSING_ALERTS_TIMEOUT = Duration.ofSeconds(15);

  private static final JsonMapper JSON = new JsonMapper();

  /**
   * Runs one instance until all input is processed. The instance can detect that because it owns
   * all tasks.
   */
  void finish(int expected) throws InterruptedException {
    try (Streams streams = Streams.over(client).start(new FraudAlert().alerts())) {
      long payments = stored("payments");
      ConditionPoller.await(
          "all payments to be processed", () -> processedEvents(streams, "payments@") >= payments);
      boolean busy = true;
      while (busy) {
        ConditionPoller.await(
            "the tasks to catch up", () -> streams.tasks().stream().allMatch(it -> it.lag() == 0));
        long before = processedEvents(streams, "");
        busy =
            ConditionPoller.holdsWithin(
                () -> processedEvents(streams, "") != before,
                stored("alerts") < expected ? MISSING_ALERTS_TIMEOUT : QUIET_PERIOD);
      }
    }
  }

  private static long processedEvents(Streams streams, String tasks) {
    return streams.tasks().stream()
        .filter(it -> it.name().startsWith(tasks))
        .mapToLong(Task::events)
        .sum();
  }

  /** Returns every message of the topic, including duplicates. */
  List<Alert> alerts() throws InterruptedException {
    long stored = stored("alerts");
    Format<Alert> json = Format.json(Alert.class);
    Queue<Alert> alerts = new ConcurrentLinkedQueue<>();
    // With one reader and no more kills, each message is delivered once.
    try (Subscription unused =
        client.listen(
            Listening.to("alerts", "recount").byQueue(),
            it -> alerts.add(json.decode(it.body())))) {
      ConditionPoller.await("the alerts to be read", () -> alerts.size() >= stored);
    }
    return List.copyOf(alerts);
  }

  private long stored(String topic) {
    String answer = server.get("/api/v1/topics/" + topic);
    JsonNode messages = JSON.readTree(answer.startsWith("{") ? answer : "{}").path("messages");
    if (!messages.isNumber()) {
      throw new DemoFailure(
          "The server did not report how many messages " + topic + " has: " + answer,
          "Read its log, kept at " + server.log() + ".");
    }
    return messages.asLong();
  }
}
