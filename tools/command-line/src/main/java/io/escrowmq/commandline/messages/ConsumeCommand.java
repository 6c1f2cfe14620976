package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.DurationConverter;
import io.escrowmq.commandline.text.RestFields;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/**
 * {@code mq message consume}: reads a topic as a consumer group, and acknowledges each message
 * after writing it to the output.
 */
@Command(
    name = "consume",
    description = {
      "Reads a topic as a consumer group, until Ctrl-C. A new group starts at the oldest message.",
      "A message is acknowledged only after it was written, and synced if the output"
          + " is a file. Acknowledged messages are not redelivered to the group."
    })
public final class ConsumeCommand implements Callable<Integer> {

  private static final int FIRST_BATCH_SIZE = 8;
  private static final int MAX_BATCH_SIZE = 256;
  private static final int TARGET_BATCH_BYTES = 8 << 20;

  @Mixin private AdminApiClient api = new AdminApiClient();
  @Mixin private ReadOptions options = new ReadOptions();
  @Mixin private RequestRetrier retrier = new RequestRetrier();

  @Parameters(paramLabel = "TOPIC")
  private String topic = "";

  @Option(
      names = "--group",
      paramLabel = "GROUP",
      required = true,
      description = "The consumer group")
  private String group = "";

  @Option(
      names = "--join",
      description = "Consume even if the group has connected members; they must use POP")
  private boolean join;

  @Option(
      names = "--ordered",
      description =
          "Preserve each queue's order, even after a failure or with concurrent consumers")
  private boolean ordered;

  @Option(
      names = "--lease",
      paramLabel = "DURATION",
      defaultValue = "1m",
      converter = DurationConverter.class,
      description = "Time until unacknowledged messages are delivered again (${DEFAULT-VALUE})")
  private String lease = "PT1M";

  @Option(
      names = "--ack",
      description = "Write to a pipe, and acknowledge even the messages that its reader discards")
  private boolean ack;

  private int batchSize = FIRST_BATCH_SIZE;
  private long consumed;

  @Override
  public Integer call() throws IOException {
    requireSafeOutput();
    try (MessageOutput output = options.open(api, topic)) {
      new ReadLoop(api, options).run(max -> read(output, max), () -> api.err().println(summary()));
    } catch (CliException e) {
      throw consumed == 0
          ? e
          : new CliException(
              e.exitCode(),
              String.valueOf(e.getMessage()),
              (e.hint() + "\n    Before the failure: " + summary()).strip());
    }
    return ExitCode.OK;
  }

  /** A successful write to a pipe does not show that the reader has processed the message. */
  private void requireSafeOutput() {
    Path file = options.file;
    if (!ack
        && (file == null ? api.environment().isOutputPipe() : CommandEnvironment.isPipe(file))) {
      throw CliException.usage(
          "nothing was consumed: the output is a pipe, and the group would lose the messages that its reader does not process",
          "Write to a file with --output, or look at messages with './mq message tail'. If the reader processes all its input, add --ack, and use --limit instead of head.");
    }
  }

  private String summary() {
    return "consumed %s %s of %s as group %s"
        .formatted(consumed, consumed == 1 ? "message" : "messages", topic, group);
  }

  private ReadLoop.Batch read(MessageOutput output, long max) {
    Map<String, Object> request =
        RestFields.of(
            "topic",
            topic,
            "max",
            Math.min(max, batchSize),
            "leaseMs",
            Duration.parse(lease).toMillis(),
            "ordered",
            ordered ? true : null,
            "maxPerKey",
            MAX_BATCH_SIZE,
            "join",
            join);
    JsonNode received = post("receive", request);
    JsonNode messages = received.path("messages");
    if (messages.isEmpty()) {
      return new ReadLoop.Batch(0, true);
    }
    Map<String, Object> receipts = Map.of("topic", topic, "receipts", received.path("receipts"));
    try {
      output.write(messages);
      output.sync();
    } catch (IOException e) {
      String message = "cannot write the output (" + e.getMessage() + ")";
      String hint =
          "The last %s messages were not acknowledged, and the group gets them again %s."
              .formatted(messages.size(), release(receipts));
      throw api.environment().outputFailure(output.isStream(), message, hint);
    }
    acknowledge(receipts, messages.size());
    consumed += messages.size();
    int largest =
        messages
            .valueStream()
            .mapToInt(it -> it.path("bodyBase64").asString().length())
            .max()
            .orElse(0);
    batchSize = Math.clamp(TARGET_BATCH_BYTES / (largest + 1), 1, MAX_BATCH_SIZE);
    return new ReadLoop.Batch(messages.size(), false);
  }

  /**
   * Returns the unacknowledged messages to the broker for redelivery. The result is a phrase that
   * tells the user when the group gets them again.
   */
  private String release(Map<String, Object> receipts) {
    try {
      JsonNode _ = api.send("POST", path("release"), receipts);
      return "at once";
    } catch (CliException e) {
      return "when their lease ends (releasing them failed: " + e.getMessage() + ")";
    }
  }

  private void acknowledge(Map<String, Object> receipts, int count) {
    JsonNode outcomes;
    try {
      outcomes = post("ack", receipts).path("outcomes");
    } catch (CliException e) {
      throw new CliException(
          e.exitCode(),
          "the last %s messages were written, but acknowledging them failed: %s"
              .formatted(count, e.getMessage()),
          ("The group may get them again. " + e.hint()).strip());
    }
    long late = outcomes.valueStream().filter(it -> !it.asString().equals("DONE")).count();
    if (late > 0) {
      api.err()
          .println(
              "mq: %s messages were written after their lease had ended, so the group gets them again; raise --lease"
                  .formatted(late));
    }
  }

  private JsonNode post(String action, Map<String, Object> request) {
    return retrier.call(() -> api.send("POST", path(action), request), api.err()::println);
  }

  private String path(String action) {
    return "/api/v1/groups/" + AdminApiClient.encode(group) + "/" + action;
  }
}
