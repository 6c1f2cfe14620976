package io.escrowmq.commandline;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq outbox}: the outbox tables of applications, as their relays report them. */
@Command(name = "outbox", description = "Inspects and manages the outbox relays of applications.")
final class OutboxCommand extends ParentCommand {

  private static final String PATH = "/api/v1/outboxes";
  private static final String SOURCE_HELP = "The outbox's id, as the list shows it";

  @Command(name = "list", description = "Lists the outboxes with their waiting and rejected rows.")
  int list(@Mixin AdminApiClient api) {
    JsonNode response = api.get(PATH);
    return api.print(
        response,
        new ConsoleTable(
                "SOURCE",
                "NAME",
                "WAITING",
                "OLDEST",
                "REJECTED",
                "LAST REPORT",
                "RELAY",
                "PROBLEMS")
            .rows(
                response.path("outboxes"),
                it ->
                    List.of(
                        it.path("source").asString(),
                        it.path("description").asString(),
                        it.path("waitingRows"),
                        it.path("oldestAgeMs").asLong() == 0
                            ? "-"
                            : JsonText.age(it.path("oldestAgeMs")),
                        it.path("rejectedRows"),
                        it.path("reportedAt").asString().replaceFirst("\\.\\d+Z", "Z"),
                        it.path("holder").asString(),
                        problems(it))));
  }

  private static String problems(JsonNode outbox) {
    String codes =
        outbox
            .path("problems")
            .valueStream()
            .map(JsonNode::asString)
            .collect(Collectors.joining(","));
    return (codes + " " + outbox.path("error").asString()).strip();
  }

  @Command(
      name = "rejected",
      description = "Lists the oldest rejected rows of an outbox, with their keys and reasons.")
  int rejected(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SOURCE", description = SOURCE_HELP) String source) {
    JsonNode response = api.get(path(source) + "/rejected");
    long unlisted = response.path("unlisted").asLong();
    if (unlisted > 0) {
      api.err().println("mq: rejected rows that only the application can list: " + unlisted);
    }
    return api.print(
        response,
        new ConsoleTable("ID", "TOPIC", "KEYS", "ORDERING KEY", "WRITTEN", "REASON")
            .rows(
                response.path("rows"),
                it ->
                    List.of(
                        it.path("messageId").asString(),
                        it.path("topic").asString(),
                        it.path("keys")
                            .valueStream()
                            .map(JsonNode::asString)
                            .collect(Collectors.joining(" ")),
                        it.path("orderingKey").asString(),
                        it.path("createdAt").asString().replaceFirst("\\.\\d+Z", "Z"),
                        it.path("reason").asString())));
  }

  @Command(
      name = "resend",
      description = {
        "Makes the relay send rejected rows again, and then the rows that they block.",
        "Remove the cause first: a row that is rejected again stays listed."
      })
  int resend(
      @Mixin AdminApiClient api,
      @Parameters(index = "0", paramLabel = "SOURCE", description = SOURCE_HELP) String source,
      @Parameters(
              index = "1..*",
              arity = "0..*",
              paramLabel = "ID",
              description = "The message ids of the rows")
          @Nullable List<String> ids,
      @Option(names = "--all", description = "All rejected rows, including unlisted ones")
          boolean all,
      @Mixin ReasonOption reason) {
    if (all == (ids != null)) {
      throw CliException.usage(
          "give either message ids or --all",
          "List the ids with './mq outbox rejected " + source + "'.");
    }
    JsonNode response =
        api.send(
            "POST",
            path(source) + "/resend",
            RestFields.of("messageIds", ids, "all", all, "reason", reason.text));
    return api.print(
        response,
        "rows that the relay resends after its next report: " + response.path("requested"));
  }

  @Command(
      name = "assign",
      description = "Transfers an outbox to another user. Only its user may relay an outbox.")
  int assign(
      @Mixin AdminApiClient api,
      @Parameters(index = "0", paramLabel = "SOURCE", description = SOURCE_HELP) String source,
      @Parameters(index = "1", paramLabel = "USER", description = "The application's new user")
          String user,
      @Mixin ReasonOption reason) {
    return api.print(
        api.send(
            "PUT", path(source) + "/owner", RestFields.of("user", user, "reason", reason.text)),
        "the outbox " + source + " belongs to " + user);
  }

  @Command(
      name = "dismiss",
      description = {
        "Removes the outbox of a retired application from lists, findings and metrics.",
        "If the relay returns, the outbox is listed again, and no message is lost or repeated."
      })
  int dismiss(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "SOURCE", description = SOURCE_HELP) String source,
      @Mixin ReasonOption reason) {
    api.send("DELETE", path(source) + reason.query(), null);
    return api.done("dismissed the outbox " + source);
  }

  private static String path(String source) {
    return PATH + "/" + AdminApiClient.encode(source);
  }
}
