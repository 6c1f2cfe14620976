package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OutputOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import io.escrowmq.spi.storage.OwnCommand;
import java.io.IOException;
import java.io.PrintWriter;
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
    description =
        "Shows the losses and repairs after a restore, and decides on quarantined messages.")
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
          printLoss(event, out);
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
          if (event.path("heldMessages").asLong() > 0) {
            out.println();
            printHeld(api.get(path(id) + "/held?limit=" + SHOWN_MESSAGES), id, out);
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

  private static void printLoss(JsonNode event, PrintWriter out) {
    event
        .path("decided")
        .forEachEntry((action, count) ->
            out.println((action.equals("RELEASE") ? "released: " : "discarded: ") + count));
    long unchecked = event.path("uncheckedMessages").asLong(0);
    if (unchecked > 0) {
      out.println(
          "unchecked debits: "
              + unchecked
              + " (messages that came through no outbox, or that an operator has decided on)");
    }
    if (event.path("replaying").asBoolean(false)) {
      out.println("The replay has not finished.");
    }
  }

  @Command(name = "held", description = "Shows the first quarantined messages of an event.")
  int held(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id) {
    JsonNode page = api.get(path(id) + "/held?limit=" + SHOWN_MESSAGES);
    return api.print(page, out -> printHeld(page, id, out));
  }

  private static void printHeld(JsonNode page, String id, PrintWriter out) {
    new ConsoleTable("HELD MESSAGE", "GROUP", "TOPIC", "KEYS", "STORED", "REASON")
        .rows(page.path("messages"), "messageId", "group", "topic", "keys", "storedAt", "reason*")
        .print(out);
    out.println(
        OwnCommand.in(
            "Quarantined: %s. Export all with './mq recovery export %s --held', and decide with './mq recovery release' or './mq recovery discard'."
                .formatted(page.path("total"), id)));
  }

  @Command(
      name = "release",
      description = {
        "Delivers an event's quarantined messages, although their debits are lost or unknown.",
        "Shows their count, and asks for a confirmation."
      })
  int release(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id,
      @Mixin QuarantineDecisionOptions decision) {
    return decision.decide(
        api, path(id), "release", "released", "A credit without a debit creates money.");
  }

  @Command(
      name = "discard",
      description = {
        "Keeps an event's quarantined messages from their groups for good.",
        "Shows their count, and asks for a confirmation. The messages stay in their topics."
      })
  int discard(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id,
      @Mixin QuarantineDecisionOptions decision) {
    return decision.decide(
        api, path(id), "discard", "discarded", "A debit without a credit destroys money.");
  }

  @Command(name = "export", description = "Exports the messages that need a person as CSV.")
  int export(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "EVENT", description = EVENT_HELP) String id,
      @Option(
              names = "--bom",
              description = "Start with a byte-order mark, so that Excel detects the encoding")
          boolean bom,
      @Option(names = "--held", description = "Export the quarantined messages instead")
          boolean held,
      @Mixin OutputOption outputOption)
      throws IOException {
    var _ =
        outputOption.write(
            api, path(id) + (held ? "/held/export" : "/export"), RestFields.of("bom", bom));
    return ExitCode.OK;
  }

  @Command(
      name = "close",
      description = {
        "Closes a reconciled event without quarantined messages, which ends its finding.",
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
        new ConsoleTable(
            "EVENT", "KIND", "SUBJECT", "STATE", "FROM", "TO", "TO RECONCILE", "HELD", "LOSS");
    events.forEach(it ->
        table.row(
            it.path("id").asString(),
            ConsoleTable.enumLabel(it.path("kind")),
            it.path("subject").asString(),
            ConsoleTable.enumLabel(it.path("state")),
            it.path("from").asString("unknown"),
            it.path("to").asString(),
            toReconcile(it),
            it.path("heldMessages").asLong(0),
            lossOf(it)));
    return table;
  }

  /** A count of 0 would hide a loss that cannot be listed. */
  private static String toReconcile(JsonNode event) {
    long messages = event.path("unresolvedMessages").asLong();
    if (!event.path("loss").asString("").equals("UNKNOWN")
        && event.path("unrepairedPeriods").asLong() == 0) {
      return Long.toString(messages);
    }
    return messages == 0 ? "unknown" : messages + "+unknown";
  }

  private static String lossOf(JsonNode event) {
    long messages =
        Math.max(event.path("unresolvedMessages").asLong(), event.path("heldMessages").asLong(0));
    return switch (event.path("loss").asString("")) {
      case "NONE" -> "no loss";
      case "MESSAGES" -> messages + (messages == 1 ? " message" : " messages");
      case "UNKNOWN" -> "unknown in this period";
      default -> "-";
    };
  }

  private static String path(String id) {
    return PATH + "/" + AdminApiClient.encode(id);
  }
}
