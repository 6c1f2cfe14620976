package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
    name = "find",
    description = {
      "Finds a message in outboxes, transactions, delays, topics and the archive.",
      "Exit code 3 if there is none; 7 if it may be in a place that was not searched."
    })
final class MessageFindCommand implements Callable<Integer> {
  @Mixin private AdminApiClient api = new AdminApiClient();

  @Parameters(
      paramLabel = "KEY",
      description = "A message's key or id, or a transaction's key or handle")
  private String key = "";

  @Option(names = "--topic", paramLabel = "TOPIC", description = "Only this topic")
  private @Nullable String topic;

  @Option(
      names = "--limit",
      paramLabel = "N",
      description = "Maximum number of messages (20; at most 200)")
  private @Nullable Integer limit;

  @Option(names = "--no-archive", description = "Do not search the archive")
  private boolean noArchive;

  @Override
  public Integer call() {
    JsonNode answer =
        api.get(
            "/api/v1/lookup",
            RestFields.of("key", key, "topic", topic, "limit", limit, "archive", !noArchive));
    boolean found = !answer.path("matches").isEmpty();
    if (!found
        && answer.path("notSearched").isEmpty()
        && !answer.has("leftOut")
        && !answer.path("more").asBoolean()) {
      throw new CliException(
          ExitCode.NOT_FOUND,
          "no message has the key or id " + key,
          "The message was not sent, was cancelled, or has expired. To search bodies, use './mq message browse TOPIC --search TEXT'.");
    }
    int exitCode = api.print(answer, out -> print(answer, out));
    return found ? exitCode : ExitCode.INCOMPLETE;
  }

  private static void print(JsonNode answer, PrintWriter out) {
    answer.path("matches").forEach(match -> printMatch(match, out));
    if (answer.path("matches").isEmpty()) {
      out.println("No match in the places that were searched.");
    }
    if (answer.path("more").asBoolean()) {
      out.println("There are older matches: raise --limit, or name a --topic.");
    }
    for (JsonNode gap : answer.path("notSearched")) {
      out.println(
          TerminalText.singleLine(
              "Not searched (%s on %s): %s"
                  .formatted(
                      ConsoleTable.enumLabel(gap.path("place")),
                      MessageCommand.words(gap.path("brokers")),
                      gap.path("detail").asString())));
    }
  }

  private static void printMatch(JsonNode match, PrintWriter out) {
    ConsoleTable table =
        new ConsoleTable(
                match.path("topic").asString(), ConsoleTable.enumLabel(match.path("state")))
            .row("  keys", MessageCommand.words(match.path("keys")));
    BiConsumer<String, String> row =
        (label, pointer) -> {
          String value = match.at(pointer).asString("");
          if (!value.isEmpty()) {
            table.row("  " + label, value);
          }
        };
    row.accept("id", "/uniqueId");
    row.accept("since", "/at");
    row.accept("broker", "/broker");
    row.accept("queue", "/stored/queue");
    row.accept("offset", "/stored/offset");
    row.accept("outbox", "/outbox/source");
    row.accept("transaction", "/transaction/handle");
    row.accept("producer group", "/transaction/producerGroup");
    row.accept("decided", "/transaction/decidedAt");
    row.accept("blocked by", "/transaction/blockedBy");
    row.accept("delayed id", "/delayed/id");
    row.accept("due", "/delayed/dueAt");
    row.accept("detail", "/detail");
    table.print(out);
    if (match.has("stored")) {
      MessageCommand.printHistory(match.at("/stored/history"), out);
    }
    out.println();
  }
}
