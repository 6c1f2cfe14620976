package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.GroupReport;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.topics.RetentionOptions;
import io.escrowmq.commandline.topics.RetentionText;
import io.escrowmq.commandline.topics.TopicListOptions;
import io.escrowmq.commandline.topics.TopicUpdateCommand;
import java.io.PrintWriter;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "topic", description = "Manages topics.", subcommands = TopicUpdateCommand.class)
final class TopicCommand extends ParentCommand {

  private static final String PATH = "/api/v1/topics";

  @Command(name = "list", description = "Lists topics with their estimated sizes and their rates.")
  int list(@Mixin AdminApiClient api, @Mixin TopicListOptions options) {
    JsonNode answer = options.fetch(api);
    ConsoleTable table =
        new ConsoleTable(
            "TOPIC",
            "READ QUEUES",
            "WRITE QUEUES",
            "PERMISSION",
            "MESSAGES",
            "SIZE",
            "IN/S",
            "OUT/S",
            "RETENTION");
    return api.print(answer, table.rows(answer.path("topics"), TopicCommand::cells));
  }

  private static List<?> cells(JsonNode topic) {
    JsonNode usage = topic.path("usage");
    return List.of(
        topic.path("name").asString(),
        topic.path("readQueues").asInt(),
        topic.path("writeQueues").asInt(),
        permission(topic),
        usage.path("messages").asString("-"),
        usage.has("sizeBytes") ? JsonText.size(usage.path("sizeBytes")) : "-",
        JsonText.decimal(usage.path("inPerSecond")),
        JsonText.decimal(usage.path("outPerSecond")),
        RetentionText.summary(topic.path("retention")));
  }

  @Command(name = "create", description = "Creates a topic; exit code 4 if all brokers have it.")
  int create(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "TOPIC") String topic,
      @Option(names = "--queues", paramLabel = "N", description = "Number of queues on each broker")
          @Nullable Integer queues,
      @Option(
              names = "--brokers",
              paramLabel = "NAME",
              split = ",",
              description = "The brokers that take the messages; default: all")
          @Nullable List<String> brokers,
      @Option(
              names = "--type",
              paramLabel = "TYPE",
              description =
                  "The accepted messages: NORMAL, FIFO, DELAY, TRANSACTION, MIXED, or PRIORITY, in which each queue is a priority level")
          @Nullable String type,
      @Mixin RetentionOptions retention) {
    JsonNode answer =
        api.send(
            "POST",
            PATH,
            RestFields.of(
                "name",
                topic,
                "queues",
                queues,
                "brokers",
                brokers,
                "type",
                type,
                "retention",
                retention.fields()));
    String line = "created " + topic + " with " + answer.path("writeQueues").asInt() + " queues";
    return api.print(
        answer,
        line
            + (retention.fields() == null
                ? ""
                : "; retention: " + RetentionText.summary(answer.path("retention")))
            + answer.path("note").stringValueOpt().map(it -> ". " + it).orElse(""));
  }

  @Command(
      name = "show",
      description = "Shows a topic, its retention, its queues and its consumer groups.")
  int describe(@Mixin AdminApiClient api, @Parameters(paramLabel = "TOPIC") String topic) {
    JsonNode answer = api.get(PATH + "/" + AdminApiClient.encode(topic));
    return api.print(
        answer,
        out -> {
          out.println(
              "%s: %s, %s messages"
                  .formatted(topic, permission(answer.path("topic")), answer.path("messages")));
          answer
              .at("/topic/attributes/message.type")
              .stringValueOpt()
              .ifPresent(type -> out.println("Message type: " + type));
          RetentionText.describe(answer, out);
          new ConsoleTable("QUEUE", "MIN OFFSET", "MAX OFFSET", "MESSAGES")
              .rows(
                  answer.path("queues"),
                  it ->
                      List.of(
                          GroupReport.queue(it),
                          it.path("minOffset").asLong(),
                          it.path("maxOffset").asLong(),
                          it.path("messages").asLong()))
              .print(out);
          if (!answer.path("readers").isEmpty()) {
            printReaders(answer, out);
          }
        });
  }

  private static void printReaders(JsonNode topic, PrintWriter out) {
    new ConsoleTable("GROUP", "MEMBERS", "LAG", "LAG CAUSE", "MESSAGES OUT/S")
        .rows(
            topic.path("readers"),
            reader ->
                List.of(
                    reader.path("group").asString(),
                    reader.path("members").asInt(),
                    reader.has("lag") ? reader.path("lag").asLong() : "-",
                    ConsoleTable.enumLabel(reader.path("cause")),
                    JsonText.decimal(reader.path("outPerSecond"))))
        .print(out);
    out.println("Incoming messages per second: " + JsonText.decimal(topic.path("inPerSecond")));
  }

  @Command(name = "delete", description = "Deletes a topic and its messages.")
  int delete(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "TOPIC") String topic,
      @Mixin ChangeOptions options) {
    String path = PATH + "/" + AdminApiClient.encode(topic);
    JsonNode loss = api.send("DELETE", path + "?preview=true", null);
    if (options.preview) {
      return api.print(loss, "would delete " + topic + described(loss));
    }
    options.confirmation.require(
        "delete " + topic + described(loss) + "?", topic + " was not deleted");
    JsonNode _ =
        options.confirmation.withLimit(
            loss.path("unread").asLong(),
            expected ->
                api.send(
                    "DELETE",
                    path
                        + AdminApiClient.queryString(
                            RestFields.of(
                                "expected",
                                expected,
                                "version",
                                loss.path("version").asString(null),
                                "reason",
                                options.reason)),
                    null));
    return api.done("deleted " + topic + " (" + loss.path("messages").asLong() + " messages)");
  }

  private static String described(JsonNode loss) {
    String groups = JsonText.joined(loss.path("groups"));
    long delayed = loss.path("delayed").asLong(0);
    long open = loss.path("inTransactions").asLong(0);
    return " and its %s messages, %s of them unread%s%s%s"
        .formatted(
            loss.path("messages"),
            loss.path("unread"),
            delayed == 0 ? "" : ", " + delayed + " delayed",
            open == 0 ? "" : ", " + open + " in open transactions that must be decided first",
            groups.isEmpty() ? "" : "; consumers: " + groups);
  }

  private static String permission(JsonNode topic) {
    return (topic.path("readable").asBoolean() ? "r" : "-")
        + (topic.path("writable").asBoolean() ? "w" : "-");
  }
}
