package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.LimitOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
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
final class SagaCommand extends ParentCommand {
  private static final String PATH = "/api/v1/sagas";
  private static final int MAX_PAGE = 1000;

  /** The states of steps that are waiting for a reply. */
  private static final Set<String> AWAITING_REPLY =
      Set.of("COMPOSING", "DOING", "SETTLING", "CONFIRMING", "UNDOING");

  @Mixin UnmaskOption unmask = new UnmaskOption();

  static final class FilterOptions {
    @Option(
        names = "--status",
        paramLabel = "STATUSES",
        description =
            "Comma-separated list of parked, failing, turning-back, running, complete, undone")
    @Nullable String status;

    @Option(names = "--saga", paramLabel = "NAME", description = "Only sagas with this name")
    @Nullable String saga;

    @Option(
        names = "--key",
        paramLabel = "KEY",
        description =
            "The key with which the saga was started; also lists ended sagas. Fastest with --saga")
    @Nullable String key;

    @Mixin LimitOption limit = new LimitOption();
  }

  /** The options for a manual reply to one step. */
  static final class ReplyOptions {
    @Option(
        names = "--step",
        required = true,
        paramLabel = "STEP",
        description = "The name of the step")
    String step = "";

    @Option(
        names = "--outcome",
        required = true,
        paramLabel = "OUTCOME",
        description =
            "The step's result: done (valid in the states doing and settling), refused (in"
                + " settling), undone (in undoing) or confirmed (in confirming)")
    String outcome = "";

    @Option(
        names = "--answer",
        paramLabel = "JSON",
        description =
            "With --outcome done: the reply that the step would have sent, which may be null")
    @Nullable String answer;
  }

  @Command(
      name = "list",
      description =
          "Lists sagas; by default the open ones, starting with those that need an operator.")
  int list(@Mixin AdminApiClient api, @Mixin FilterOptions filterOptions) {
    Map<String, Object> query =
        RestFields.of(
            "status", filterOptions.status, "saga", filterOptions.saga, "key", filterOptions.key);
    JsonNode answer = filterOptions.limit.fetch(api, PATH, query, "sagas", MAX_PAGE);
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable("ID", "SAGA", "KEY", "STATUS", "STARTED", "CURRENT STEP")
            .rows(answer.path("sagas"), SagaCommand::cells));
  }

  private static List<?> cells(JsonNode saga) {
    String at =
        saga.path("steps")
            .valueStream()
            .filter(step -> AWAITING_REPLY.contains(step.path("state").asString()))
            .map(step -> state(step) + " " + step.path("name").asString())
            .collect(Collectors.joining(", "));
    return List.of(
        saga.path("id").asString(),
        saga.path("saga").asString(),
        saga.path("key").asString(),
        ConsoleTable.enumLabel(saga.path("status")),
        saga.path("startedAt").asString(),
        at.isEmpty() ? saga.path("cause").asString("-") : at);
  }

  @Command(name = "show", description = "Shows a saga with its commands, replies and history.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "ID") String id) {
    JsonNode answer = api.get(path(id, ""));
    JsonNode saga = answer.path("saga");
    return api.print(
        answer,
        out -> {
          facts(saga, answer.path("proposal")).print(out);
          out.println();
          new ConsoleTable("STEP", "STATE", "FAILURES", "COMMAND", "ANSWER")
              .rows(saga.path("steps"), SagaCommand::step)
              .print(out);
          out.println();
          new ConsoleTable("AT", "EVENT", "STEP", "")
              .rows(answer.path("notes"), "at", "event*", "step", "text")
              .print(out);
        });
  }

  private static ConsoleTable facts(JsonNode saga, JsonNode proposal) {
    ConsoleTable facts =
        new ConsoleTable(saga.path("saga").asString(), saga.path("key").asString())
            .row("  status", ConsoleTable.enumLabel(saga.path("status")));
    if (saga.has("cause")) {
      facts.row("  cause", saga.path("cause").asString());
    }
    if (proposal.isObject()) {
      String body =
          proposal.path("step").asString("")
              + " "
              + ConsoleTable.enumLabel(proposal.path("wish"))
              + " "
              + proposal.path("answer").asString("");
      facts.row(
          "  proposed",
          "%s, by %s, until %s: %s"
              .formatted(
                  body.strip(),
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
        state(step),
        step.path("failures").asInt(),
        abbreviate(step.path("command").asString(none)),
        abbreviate(step.path("answer").asString("-")));
  }

  private static String state(JsonNode step) {
    return ConsoleTable.enumLabel(step.path("state"))
        + (step.path("pending").asBoolean(false) ? " (pending)" : "");
  }

  /** Shortens a payload for a table cell; {@code --json} shows more. */
  private static String abbreviate(String json) {
    String line = json.replaceAll("\\s+", " ");
    return line.length() <= 60 ? line : line.substring(0, 57) + "...";
  }

  @Command(
      name = "retry",
      description =
          "Immediately resends the requests that are waiting for a reply, also for a parked saga.")
  int retry(
      @Mixin AdminApiClient api,
      @Mixin TransactionCommand.ManualActionOptions options,
      @Parameters(paramLabel = "ID") String id) {
    return postAction(api, id, "/retry", options.requestBody(api));
  }

  @Command(
      name = "turn-back",
      description =
          "Undoes a saga as if its time limit had expired. A pivot that was already sent is"
              + " queried first, and may report that it is done.")
  int turnBack(
      @Mixin AdminApiClient api,
      @Mixin TransactionCommand.ManualActionOptions options,
      @Parameters(paramLabel = "ID") String id) {
    return postAction(api, id, "/turn-back", options.requestBody(api));
  }

  @Command(
      name = "answer",
      description =
          "Replies on behalf of a step whose service cannot reply. First bring that service"
              + " into the matching state.")
  int answer(
      @Mixin AdminApiClient api,
      @Mixin TransactionCommand.ManualActionOptions options,
      @Mixin ReplyOptions reply,
      @Parameters(paramLabel = "ID") String id) {
    Map<String, Object> body = options.requestBody(api);
    body.putAll(
        RestFields.of("step", reply.step, "outcome", reply.outcome, "answer", reply.answer));
    return postAction(api, id, "/answer", body);
  }

  @Command(name = "withdraw", description = "Withdraws the proposed action on a saga.")
  int withdraw(
      @Mixin AdminApiClient api,
      @Mixin TransactionCommand.ManualActionOptions options,
      @Parameters(paramLabel = "ID") String id) {
    return postAction(api, id, "/withdraw", options.requestBody(api));
  }

  private static int postAction(
      AdminApiClient api, String id, String what, Map<String, Object> body) {
    JsonNode answer = api.send("POST", path(id, what), body);
    return api.print(
        answer,
        answer.has("proposal")
            ? "proposed: another operator must request the same action before "
                + answer.path("proposal").path("until").asString()
            : "done; the status of "
                + id
                + " is: "
                + ConsoleTable.enumLabel(answer.path("status")));
  }

  private static String path(String id, String what) {
    return PATH + "/" + AdminApiClient.encode(id) + what;
  }
}
