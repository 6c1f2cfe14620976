package io.escrowmq.commandline;

import io.escrowmq.inbox.Fence;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "saga", description = "Inspects sagas and resolves stuck ones.")
final class SagaCommand extends Noun {
  private static final String PATH = "/api/v1/sagas";
  private static final int MAX_PAGE = 1000;

  /**
   * The states of steps that are waiting for a reply.
   */
  private static final Set<String> ASKED =
      Set.of("COMPOSING", "DOING", "SETTLING", "CONFIRMING", "UNDOING");

  static final class Wanted {
    @Option(
        names = "--status",
        paramLabel = "STATUSES",
        description =
            "Comma-separated list of parked, failing, turning-back, running, complete, undone")
    @Nullable String status;

    @Option(names = "--saga", paramLabel = "NAME")
    @Nullable String saga;

    @Option(
        names = "--key",
        paramLabel = "KEY",
        description = "The key with which the saga was started; also lists ended sagas. Fastest with --saga")
    @Nullable String key;

    @Option(
        names = "--limit",
        paramLabel = "N",
        defaultValue = "100",
        description = "Maximum number of sagas (${DEFAULT-VALUE})")
    int limit;
  }

  /**
   * The options for a manual reply to one step.
   */
  static final class Said {
    @Option(names = "--step", required = true, paramLabel = "STEP")
    String step = "";

    @Option(
        names = "--outcome",
        required = true,
        paramLabel = "OUTCOME",
        description =
            "done (if the step is doing or settling), refused (settling), undone (undoing)" + " or confirmed (confirming)")
    String outcome = "";

    @Option(
        names = "--answer",
        paramLabel = "JSON",
        description = "With done: the reply that the step would have sent, which may be null")
    @Nullable String answer;
  }

  @Command(
      name = "list",
      description = "Lists sagas; by default the open ones, starting with those that need an operator.")
  int list(@Mixin Connection connection, @Mixin Wanted wanted) {
    Map<String, Object> query =
        Fields.of("status", wanted.status, "saga", wanted.saga, "key", wanted.key);
    JsonNode answer = Pages.all(connection, PATH, query, "sagas", wanted.limit, MAX_PAGE);
    return connection.print(
        answer,
        out -> {
          new Table("ID", "SAGA", "KEY", "STATUS", "STARTED", "AT")
              .rows(answer.path("sagas"), SagaCommand::cells)
              .print(out);
          Pages.more(out, answer);
        });
  }

  private static List<?> cells(JsonNode saga) {
    String at =
        saga.path("steps")
            .valueStream()
            .filter(step -> ASKED.contains(step.path("state").asString()))
            .map(step -> Table.word(step.path("state")) + " " + step.path("name").asString())
            .collect(Collectors.joining(", "));
    return List.of(
        saga.path("id").asString(),
        saga.path("saga").asString(),
        saga.path("key").asString(),
        Table.word(saga.path("status")),
        saga.path("startedAt").asString(),
        at.isEmpty() ? saga.path("cause").asString("-") : at);
  }

  @Command(
      name = "show",
      description = "Shows a saga with its commands, replies and history.")
  int show(@Mixin Connection connection, @Parameters(paramLabel = "ID") String id) {
    JsonNode answer = connection.get(path(id, ""));
    JsonNode saga = answer.path("saga");
    return connection.print(
        answer,
        out -> {
          facts(saga, answer.path("proposal")).print(out);
          out.println();
          new Table("STEP", "STATE", "FAILURES", "COMMAND", "ANSWER")
              .rows(saga.path("steps"), SagaCommand::step)
              .print(out);
          out.println();
          new Table("AT", "EVENT", "STEP", "")
              .rows(answer.path("notes"), "at", "event*", "step", "text")
              .print(out);
        });
  }

  private static Table facts(JsonNode saga, JsonNode proposal) {
    Table facts =
        new Table(saga.path("saga").asString(), saga.path("key").asString())
            .row("  status", Table.word(saga.path("status")));
    if (saga.has("cause")) {
      facts.row("  cause", saga.path("cause").asString());
    }
    if (proposal.isObject()) {
      String wish =
          proposal.path("step").asString("")
              + " "
              + Table.word(proposal.path("wish"))
              + " "
              + proposal.path("answer").asString("");
      facts.row(
          "  proposed",
          "%s, by %s, until %s: %s"
              .formatted(
                  wish.strip(),
                  proposal.path("operator").asString(),
                  proposal.path("until").asString(),
                  proposal.path("reason").asString()));
    }
    return facts;
  }

  private static List<?> step(JsonNode step) {
    String none = step.path("hidden").asBoolean(false) ? "(you may not read this topic)" : "-";
    return List.of(
        step.path("name").asString() + (step.path("pivot").asBoolean() ? " (pivot)" : ""),
        Table.word(step.path("state")),
        step.path("failures").asInt(),
        beginning(step.path("command").asString(none)),
        beginning(step.path("answer").asString("-")));
  }

  /**
   * Shortens a payload for a table cell; {@code --json} shows more.
   */
  private static String beginning(String json) {
    String line = json.replaceAll("\\s+", " ");
    return line.length() <= 60 ? line : line.substring(0, 57) + "...";
  }

  @Command(
      name = "retry",
      description = "Immediately resends the requests that are waiting for a reply, also for a parked saga.")
  int retry(
      @Mixin Connection connection,
      @Mixin TransactionCommand.ByHand hand,
      @Parameters(paramLabel = "ID") String id) {
    return steer(connection, id, "/retry", hand.wish());
  }

  @Command(
      name = "turn-back",
      description =
          "Undoes a saga as if its time limit had expired. A pivot that was already sent is" + " queried first, and may report that it is done.")
  int turnBack(
      @Mixin Connection connection,
      @Mixin TransactionCommand.ByHand hand,
      @Parameters(paramLabel = "ID") String id) {
    return steer(connection, id, "/turn-back", hand.wish());
  }

  @Command(
      name = "answer",
      description = "Replies on behalf of a step whose service cannot reply. First bring that service" + " into the matching state.")
  int answer(
      @Mixin Connection connection,
      @Mixin TransactionCommand.ByHand hand,
      @Mixin Said said,
      @Parameters(paramLabel = "ID") String id) {
    Map<String, Object> wish = hand.wish();
    wish.putAll(Fields.of("step", said.step, "outcome", said.outcome, "answer", said.answer));
    return steer(connection, id, "/answer", wish);
  }

  @Command(name = "withdraw", description = "Withdraws the proposed action on a saga.")
  int withdraw(
      @Mixin Connection connection,
      @Mixin TransactionCommand.ByHand hand,
      @Parameters(paramLabel = "ID") String id) {
    return steer(connection, id, "/withdraw", hand.wish());
  }

  @Command(
      name = "ddl",
      description =
          "Prints the script that creates the table escrow_step in the database of a step's" + " service.")
  int ddl(
      @Mixin Script script,
      @Option(names = "--vendor", required = true, description = ApplicationTables.VENDOR)
          String name) {
    return script.print(() -> Fence.ddl(ApplicationTables.vendor(this, name)));
  }

  private static int steer(
      Connection connection, String id, String what, Map<String, Object> wish) {
    JsonNode answer = connection.send("POST", path(id, what), wish);
    return connection.print(
        answer,
        answer.has("proposal")
            ? "proposed: another operator has to ask for the same before "
                + answer.path("proposal").path("until").asString()
            : "done; the status of " + id + " is: " + Table.word(answer.path("status")));
  }

  private static String path(String id, String what) {
    return PATH + "/" + Connection.encode(id) + what;
  }
}
