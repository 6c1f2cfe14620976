package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.spi.storage.OwnCommand;
import java.io.IOException;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq recovery}: stores that went back in time, and refused copies. */
@Command(
    name = "recovery",
    description = "Shows what a restore or a lost site has lost, and what was repaired.")
final class RecoveryCommand extends ParentCommand {

  private static final String PATH = "/api/v1/recovery-events";
  private static final String EVENT_HELP = "The event's id, as the list shows it";
  private static final int SHOWN_MESSAGES = 20;

  @Command(name = "list", description = "Lists the recovery events, newest first.")
  int list(
      @Mixin AdminApiClient api,
      @Option(names = "--all", description = "Include closed events") boolean all) {
    JsonNode response = api.get(PATH + "?all=" + all);
    return api.print(response, summaryOf(response.path("items")));
  }

  @Command(
      name = "show",
      description =
          "Shows an event's period, its repairs, and the first messages that need a person.")
  int show(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id) {
    JsonNode event = api.get(path(id));
    return api.print(
        event,
        out -> {
          summaryOf(List.of(event)).print(out);
          out.println();
          event
              .path("repaired")
              .forEachEntry((repair, count) ->
                  out.println(repair.toLowerCase(Locale.ROOT).replace('_', ' ') + ": " + count));
          JsonNode closed = event.path("closed");
          out.println(
              TerminalText.singleLine(
                  closed.isObject()
                      ? "Closed at %s %s: %s"
                          .formatted(
                              closed.path("at").asString(),
                              closed.path("user").asString(),
                              closed.path("reason").asString())
                      : event.path("advice").asString() + "."));
          if (!event.path("unrepaired").isEmpty()) {
            out.println();
            new ConsoleTable("NOT REPAIRED", "FROM", "TO", "REASON")
                .rows(event.path("unrepaired"), "subject", "from?", "to", "reason")
                .print(out);
          }
          if (event.path("unresolvedMessages").asLong() > 0) {
            out.println();
            new ConsoleTable("MESSAGE", "TOPIC", "KEYS", "STORED", "REASON")
                .rows(
                    api.get(path(id) + "/messages?limit=" + SHOWN_MESSAGES).path("messages"),
                    "messageId",
                    "topic",
                    "keys",
                    "storedAt?",
                    "reason*")
                .print(out);
            out.println(
                OwnCommand.in("Export all messages with './mq recovery export " + id + "'."));
          }
        });
  }

  @Command(name = "export", description = "Exports the messages that need a person as CSV.")
  int export(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id,
      @Option(
              names = "--bom",
              description = "Start with a byte-order mark, so that Excel detects the encoding")
          boolean bom,
      @Mixin OutputOption outputOption)
      throws IOException {
    var _ = outputOption.write(api, path(id) + "/export", RestFields.of("bom", bom));
    return ExitCode.OK;
  }

  @Command(
      name = "close",
      description = {
        "Closes a reconciled event, which ends its finding.",
        "The event and its list of messages are deleted 30 days later."
      })
  int close(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id,
      @Option(
              names = "--reason",
              required = true,
              paramLabel = "TEXT",
              description = "How the event was reconciled, for the audit log")
          String reason) {
    return api.print(
        api.send("POST", path(id) + "/close", RestFields.of("reason", reason)),
        "closed the recovery event " + id);
  }

  private static ConsoleTable summaryOf(Iterable<JsonNode> events) {
    ConsoleTable table =
        new ConsoleTable("EVENT", "KIND", "SUBJECT", "STATE", "FROM", "TO", "TO RECONCILE");
    events.forEach(it ->
        table.row(
            it.path("id").asString(),
            ConsoleTable.enumLabel(it.path("kind")),
            it.path("subject").asString(),
            ConsoleTable.enumLabel(it.path("state")),
            it.path("from").asString("unknown"),
            it.path("to").asString(),
            it.path("unresolvedMessages")));
    return table;
  }

  private static String path(String id) {
    return PATH + "/" + AdminApiClient.encode(id);
  }
}
