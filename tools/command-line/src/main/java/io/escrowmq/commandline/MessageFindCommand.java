package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.Comparator;
import java.util.concurrent.Callable;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
    name = "find",
    description = {
      "Finds a message or saga, and shows its history.",
      "Searches outboxes, transactions, sagas, delays, cancellations, topics and the archive.",
      "Exit code 3 if there is no message; 7 if one may be in a place that was not searched."
    })
final class MessageFindCommand implements Callable<Integer> {
  private static final String HOW_TO_FIND =
      "The message was not sent, has expired, or has no key. A sender sets keys with @OutgoingMessage.Key on a"
          + " member of the payload, or with its client's call for keys. To search bodies, use"
          + " './mq message browse TOPIC --search TEXT'.";

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Parameters(
      paramLabel = "KEY",
      description = "The key or id of a message or saga, or a transaction's key or handle")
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
    boolean complete =
        answer.path("notSearched").isEmpty()
            && !answer.has("leftOut")
            && !answer.path("more").asBoolean();
    if (complete && !hasMatches(answer)) {
      throw new CliException(
          ExitCode.NOT_FOUND, "no message has the key or id " + key, HOW_TO_FIND);
    }
    int exitCode = api.print(answer, out -> print(answer, out));
    // Scripts ask whether a message exists, so a saga or a cancellation alone is no success.
    if (answer.path("matches").isEmpty()) {
      return complete ? ExitCode.NOT_FOUND : ExitCode.INCOMPLETE;
    }
    return exitCode;
  }

  private static boolean hasMatches(JsonNode answer) {
    return Stream.of("sagas", "cancellations", "matches")
        .anyMatch(it -> !answer.path(it).isEmpty());
  }

  private static void print(JsonNode answer, PrintWriter out) {
    answer.path("sagas").forEach(saga -> printSaga(saga, out));
    Stream.of("cancellations", "matches")
        .flatMap(list -> answer.path(list).valueStream())
        .sorted(
            Comparator.comparing((JsonNode it) -> Instant.parse(it.path("at").asString()))
                .reversed())
        .forEach(match -> printMatch(match, out));
    if (!hasMatches(answer)) {
      out.println("No match in the places that were searched. " + HOW_TO_FIND);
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

  private static void printSaga(JsonNode saga, PrintWriter out) {
    ConsoleTable facts =
        new ConsoleTable(
            "saga " + saga.path("saga").asString(), ConsoleTable.enumLabel(saga.path("status")));
    Stream.of("key", "id", "broker", "cause")
        .filter(saga::has)
        .forEach(it -> facts.row("  " + it, saga.path(it).asString()));
    facts.print(out);
    new ConsoleTable("STEP", "STATE", "FAILURES", "REASON")
        .rows(saga.path("steps"), "name", "state*", "failures", "reason")
        .print(out);
    new ConsoleTable("AT", "EVENT", "STEP", "DETAIL")
        .rows(saga.path("notes"), "at", "event*", "step", "text")
        .print(out);
    if (!saga.at("/notes/0/event").asString("").equals("STARTED")) {
      out.println("Earlier events are missing: a saga keeps its last 50.");
    }
    out.println();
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
    row.accept("cancelled", "/delayed/cancelledAt");
    row.accept("detail", "/detail");
    table.print(out);
    if (match.has("stored")) {
      MessageCommand.printHistory(match.at("/stored/history"), out);
    }
    out.println();
  }
}
