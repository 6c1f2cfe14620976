package io.escrowmq.commandline;

import static io.escrowmq.commandline.text.JsonText.plain;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.LimitOption;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.commandline.rest.PagedQueries;
import io.escrowmq.commandline.rest.UnmaskOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.DurationConverter;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.OwnCommand;
import java.io.IOException;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(name = "tx", description = "Inspects transactions and decides them manually.")
final class TransactionCommand extends ParentCommand {

  private static final String PATH = "/api/v1/transactions";
  private static final String TRAIL_COMPLETE = "X-EscrowMQ-Trail-Complete";
  private static final int MAX_PAGE = 1000;

  @Mixin UnmaskOption unmask = new UnmaskOption();

  /** The reason and the operator of a manual action. */
  static final class ManualActionOptions {

    @Option(
        names = "--reason",
        paramLabel = "TEXT",
        description = "The reason, for the audit record. Not needed for a preview")
    @Nullable String reason;

    @Mixin OperatorOption operatorOption = new OperatorOption();

    Map<String, Object> requestBody(AdminApiClient api) {
      if (reason == null) {
        throw CliException.usage(
            "a reason is required", "Pass --reason TEXT; it becomes part of the audit record.");
      }
      return RestFields.of("reason", reason, "operator", operatorOption.name(api).orElse(null));
    }
  }

  static final class FilterOptions {

    @Option(
        names = "--state",
        paramLabel = "STATES",
        description = "Comma-separated list of held, parked, committed, rolled-back")
    @Nullable String state;

    @Option(names = "--group", paramLabel = "GROUP", description = "Producer group")
    @Nullable String group;

    @Option(names = "--topic", paramLabel = "TOPIC", description = "Only this topic")
    @Nullable String topic;

    @Option(
        names = "--key",
        paramLabel = "KEY",
        description = "A key or the unique id of a message; only the id finds a producer's commit")
    @Nullable String key;

    @Option(
        names = "--min-age",
        paramLabel = "TIME",
        converter = DurationConverter.class,
        description = "Minimum age, for example 5m")
    @Nullable String minAge;

    Map<String, Object> query() {
      return RestFields.of(
          "state", state, "group", group, "topic", topic, "key", key, "minAge", minAge);
    }
  }

  @Command(name = "list", description = "Lists transactions; by default the undecided ones.")
  int list(
      @Mixin AdminApiClient api, @Mixin FilterOptions filterOptions, @Mixin LimitOption limit) {
    JsonNode answer = limit.fetch(api, PATH, filterOptions.query(), "transactions", MAX_PAGE);
    return PagedQueries.print(
        api,
        answer,
        new ConsoleTable(
                "HANDLE",
                "STATE",
                "SINCE",
                "CHECK-BACKS",
                "GROUP",
                "TOPIC",
                "UNIQUE KEY",
                "MESSAGE KEYS")
            .rows(answer.path("transactions"), TransactionCommand::cells));
  }

  private static List<?> cells(JsonNode transaction) {
    return List.of(
        transaction.path("handle").asString(),
        transaction.path("state").asString().toLowerCase(Locale.ROOT),
        transaction.path("heldAt").asString("-"),
        transaction.path("attempts").asInt(0),
        transaction.path("producerGroup").asString(),
        transaction.has("topics")
            ? JsonText.joined(transaction.path("topics"))
            : transaction.path("topic").asString().replace("EMQ_SYS_TX_JOINT", "-"),
        transaction.path("key").asString(),
        transaction.has("keys") ? MessageCommand.words(transaction.path("keys")) : "-");
  }

  @Command(name = "show", description = "Shows a transaction and its history.")
  int show(@Mixin AdminApiClient api, @Parameters(paramLabel = "HANDLE") String handle) {
    JsonNode answer = api.get(path(handle, ""));
    return api.print(
        answer,
        out -> {
          facts(handle, answer).print(out);
          answer.path("messages").forEach(message -> print(message, out));
          events(answer).print(out);
          if (!answer.path("eventsComplete").asBoolean(true)) {
            out.println(
                "There are more events; only the newest and the decision are shown. To list"
                    + " the others:"
                    + OwnCommand.in(
                        " './mq message get --topic EMQ_SYS_TX_AUDIT --limit 500 --key ")
                    + handle
                    + "'.");
          }
        });
  }

  private static ConsoleTable facts(String handle, JsonNode answer) {
    ConsoleTable table = new ConsoleTable(handle, "");
    answer
        .path("transaction")
        .properties()
        .forEach(field -> {
          if (field.getValue().isObject()) {
            add(table, "  " + field.getKey() + " ", field.getValue());
          } else {
            table.row("  " + field.getKey(), plain(field.getValue()));
          }
        });
    add(table, "  proposal ", answer.path("proposal"));
    add(table, "  blocked by ", answer.path("blockedBy"));
    add(table, "  blocking ", answer.path("blocking"));
    return table;
  }

  private static void add(ConsoleTable table, String begin, JsonNode facts) {
    facts.properties().forEach(fact -> table.row(begin + fact.getKey(), plain(fact.getValue())));
  }

  /** Prints a message of an undecided transaction with its contents. */
  private static void print(JsonNode message, PrintWriter out) {
    ConsoleTable table =
        new ConsoleTable(
            "  message " + message.path("sequence").asInt(),
            message.path("topic").asString() + ", queue " + message.path("queue").asInt());
    if (message.path("hidden").asBoolean()) {
      table.row("    hidden", "you may not read this topic");
    }
    if (message.has("bodyBytes")) {
      table
          .row("    keys", MessageCommand.words(message.path("keys")))
          .row("    properties", message.path("properties"))
          .row("    body", message.path("bodyBytes") + " bytes");
    }
    table.print(out);
    MessageCommand.printBody(message.path("preview"), out);
  }

  @Command(name = "commit", description = "Makes the messages of undecided transactions visible.")
  int commit(
      @Mixin AdminApiClient api,
      @Mixin ManualActionOptions options,
      @Mixin BulkDecision selection) {
    return decide(api, options, selection, "commit");
  }

  @Command(name = "rollback", description = "Discards the messages of undecided transactions.")
  int rollback(
      @Mixin AdminApiClient api,
      @Mixin ManualActionOptions options,
      @Mixin BulkDecision selection) {
    return decide(api, options, selection, "rollback");
  }

  @Command(name = "rearm", description = "Resumes the check-backs of parked transactions.")
  int rearm(
      @Mixin AdminApiClient api,
      @Mixin ManualActionOptions options,
      @Mixin BulkDecision selection) {
    String handle = selection.single();
    if (handle == null) {
      return selection.decide(api, options, "rearm");
    }
    JsonNode answer = api.send("POST", path(handle, "/rearm"), options.requestBody(api));
    return api.print(answer, "check-backs resumed for " + handle);
  }

  @Command(name = "withdraw", description = "Withdraws the proposed decision about a transaction.")
  int withdraw(
      @Mixin AdminApiClient api,
      @Mixin ManualActionOptions options,
      @Parameters(paramLabel = "HANDLE") String handle) {
    JsonNode answer = api.send("POST", path(handle, "/withdraw"), options.requestBody(api));
    return api.print(answer, "the proposed decision about " + handle + " is withdrawn");
  }

  @Command(
      name = "proposals",
      description = "Lists the decisions that are waiting for a second operator.")
  int proposals(@Mixin AdminApiClient api) {
    JsonNode answer = api.get(PATH + "/proposals");
    return api.print(
        answer,
        new ConsoleTable("HANDLE", "DECISION", "BY", "UNTIL", "REASON")
            .rows(answer.path("proposals"), "handle", "decision*", "operator", "until", "reason"));
  }

  @Command(
      name = "conflicts",
      description = "Lists requests that contradicted the recorded decision, newest first.")
  int conflicts(
      @Mixin AdminApiClient api,
      @Option(
              names = "--from",
              paramLabel = "TIME",
              description = "Start time, for example 2026-11-23T00:00:00Z")
          @Nullable String from,
      @Option(names = "--to", paramLabel = "TIME", description = "End time, exclusive")
          @Nullable String to,
      @Mixin LimitOption limit) {
    Map<String, Object> query = RestFields.of("from", from, "to", to);
    JsonNode answer = limit.fetch(api, PATH + "/conflicts", query, "events", MAX_PAGE);
    return PagedQueries.print(api, answer, events(answer));
  }

  /**
   * The options of {@code export}: the output file, and whether CSV starts with a byte-order mark.
   */
  static final class ExportOptions {

    @Option(
        names = "--bom",
        description = "Start CSV with a byte-order mark, so that Excel detects the encoding")
    boolean bom;

    @Mixin OutputOption outputOption = new OutputOption();
  }

  @Command(
      name = "export",
      description =
          "Exports every decision of a day or a time range, as CSV or JSON; exit code 7"
              + " if the export is incomplete because retention has deleted some decisions.")
  int export(
      @Mixin AdminApiClient api,
      @Option(names = "--day", paramLabel = "DATE", description = "The day, for example 2026-11-23")
          @Nullable String day,
      @Option(
              names = "--zone",
              paramLabel = "ZONE",
              description = "Time zone of the day, for example Europe/Berlin (default: UTC)")
          @Nullable String zone,
      @Option(
              names = "--from",
              paramLabel = "TIME",
              description = "Start time, for example 2026-11-23T00:00:00Z")
          @Nullable String from,
      @Option(
              names = "--to",
              paramLabel = "TIME",
              description = "End time, exclusive (default: now)")
          @Nullable String to,
      @Mixin ExportOptions exportOptions)
      throws IOException {
    Map<String, Object> query =
        RestFields.of(
            "day", day,
            "zone", zone,
            "from", from,
            "to", to,
            "format", api.json ? "json" : "csv",
            "bom", exportOptions.bom ? true : null);
    boolean whole =
        exportOptions
            .outputOption
            .write(api, PATH + "/export", query)
            .firstValue(TRAIL_COMPLETE)
            .map(Boolean::parseBoolean)
            .orElse(true);
    if (!whole) {
      throw new CliException(
          ExitCode.INCOMPLETE,
          "the export is incomplete: the store's retention has deleted the records of the"
              + " oldest decisions in that period",
          "Export more often, for example daily, or increase"
              + " escrowmq.storage.retention.max-age, and max-bytes if it is set.");
    }
    return ExitCode.OK;
  }

  private static int decide(
      AdminApiClient api, ManualActionOptions options, BulkDecision selection, String decision) {
    String handle = selection.single();
    if (handle == null) {
      return selection.decide(api, options, decision);
    }
    Map<String, Object> body = options.requestBody(api);
    body.put("decision", decision);
    JsonNode answer = api.send("POST", path(handle, "/decision"), body);
    String text =
        switch (answer.path("outcome").asString()) {
          case "proposed" ->
              ("%s of %s is proposed: another operator must request the same decision before"
                      + " %s")
                  .formatted(decision, handle, answer.path("proposal").path("until").asString());
          case "repeated" -> handle + " had this decision already: " + decision;
          default -> handle + " is decided: " + decision;
        };
    return api.print(answer, text);
  }

  private static ConsoleTable events(JsonNode answer) {
    return new ConsoleTable("AT", "EVENT", "DECISION", "SOURCE", "IDENTITY", "HANDLE", "REASON")
        .rows(
            answer.path("events"),
            it ->
                List.of(
                    it.path("at").asString(),
                    it.path("event").asString(),
                    what(it),
                    it.path("by").asString(),
                    it.path("identity").asString(),
                    it.path("handle").asString(),
                    it.path("reason").asString()));
  }

  private static String what(JsonNode event) {
    String requested = event.path("requested").asString("");
    return requested.isEmpty()
        ? event.path("decision").asString("")
        : requested + " (is " + event.path("recorded").asString("open") + ")";
  }

  private static String path(String handle, String what) {
    return PATH + "/" + AdminApiClient.encode(handle) + what;
  }
}
