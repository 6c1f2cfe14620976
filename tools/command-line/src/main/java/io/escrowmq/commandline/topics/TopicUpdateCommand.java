package io.escrowmq.commandline.topics;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ConfirmationOption;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.RestFields;
import java.io.PrintWriter;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** Changes a topic, after a preview of the messages that the change deletes. */
@Command(
    name = "update",
    description =
        "Changes a topic's queues, brokers, type, retention or compaction. A change that can delete messages"
            + " shows a preview and asks for confirmation.")
public final class TopicUpdateCommand implements Callable<Integer> {

  @Mixin AdminApiClient api = new AdminApiClient();

  @Parameters(paramLabel = "TOPIC")
  String topic = "";

  @Option(names = "--queues", paramLabel = "N", description = "Number of queues on each broker")
  @Nullable Integer queues;

  @Option(
      names = "--brokers",
      paramLabel = "NAME",
      split = ",",
      description = "The brokers that take the messages, or 'all'; default: unchanged")
  @Nullable List<String> brokers;

  @Option(
      names = "--type",
      paramLabel = "TYPE",
      description =
          "The accepted messages: NORMAL, FIFO, DELAY, TRANSACTION, MIXED, or PRIORITY, in which each queue is a priority level")
  @Nullable String type;

  @Option(
      names = "--writable",
      arity = "1",
      paramLabel = "BOOLEAN",
      description = "Whether the topic accepts sends; false closes it")
  @Nullable Boolean writable;

  @Mixin RetentionOptions retention = new RetentionOptions();

  @Option(names = "--preview", description = "Only show what would be deleted")
  boolean dryRun;

  @Mixin ReasonOption reason = new ReasonOption();

  @Mixin ConfirmationOption confirmation = new ConfirmationOption();

  @Override
  public Integer call() {
    Map<String, Object> change =
        RestFields.of(
            "queues",
            queues,
            "brokers",
            brokers,
            "type",
            type,
            "writable",
            writable,
            "retention",
            retention.fields());
    if (change.isEmpty()) {
      throw CliException.usage(
          "no change was given",
          "Pass --queues, --retention, --retention-size, --compact or another option of --help.");
    }
    String path = "/api/v1/topics/" + AdminApiClient.encode(topic);
    requireTopic();
    JsonNode loss = api.send("PUT", path + "?preview=true", change);
    if (dryRun) {
      return api.print(loss, out -> RetentionText.preview(loss, out));
    }
    boolean confirm = loss.path("retention").path("needsConfirmation").asBoolean(false);
    if (confirm) {
      confirm(loss);
    }
    Map<String, Object> query =
        RestFields.of("version", loss.path("version").asString(null), "reason", reason.text);
    JsonNode answer =
        confirm
            ? confirmation.withLimit(
                loss.path("unread").asLong(),
                expected -> {
                  query.put("expected", expected);
                  return api.send("PUT", path + AdminApiClient.queryString(query), change);
                })
            : api.send("PUT", path + AdminApiClient.queryString(query), change);
    return api.print(
        answer,
        out -> {
          out.println(
              "changed %s: %s queues; retention: %s"
                  .formatted(
                      topic,
                      answer.path("writeQueues"),
                      RetentionText.summary(answer.path("retention"))));
          answer.path("note").stringValueOpt().ifPresent(out::println);
        });
  }

  /**
   * Fails unless some broker has the topic. Without this check, the PUT request would create a new
   * topic for a misspelt name.
   */
  private void requireTopic() {
    JsonNode found = api.get("/api/v1/topics", RestFields.of("search", topic));
    if (found
        .path("topics")
        .valueStream()
        .noneMatch(it -> it.path("name").asString().equals(topic))) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "topic " + topic + " does not exist",
          "Check the name with 'topic list', or use 'topic create'.");
    }
  }

  private void confirm(JsonNode loss) {
    PrintWriter out = api.json ? api.err() : api.out();
    RetentionText.preview(loss, out);
    out.flush();
    confirmation.require("change " + topic + "?", topic + " was not changed");
  }
}
