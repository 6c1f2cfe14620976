package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.commandline.text.TerminalText;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

/** {@code mq finding}: the findings of the whole cluster, and their acknowledgement. */
@Command(name = "finding", description = "Lists findings, and acknowledges those about the past.")
final class FindingCommand extends ParentCommand {

  @Command(name = "list", description = "Lists the findings of the cluster, urgent ones first.")
  int list(@Mixin AdminApiClient api) {
    JsonNode overview = api.get("/api/v1/overview");
    ConsoleTable table =
        new ConsoleTable("ID", "SEVERITY", "STATE", "CODE", "COUNT", "SUBJECT", "TOPIC");
    overview
        .path("findings")
        .forEach(it ->
            table.row(
                it.path("id").asString("-"),
                it.path("severity").asString(),
                it.has("state") ? ConsoleTable.enumLabel(it.path("state")) : "-",
                it.path("code").asString(),
                it.path("count").asString("-"),
                it.path("subject").asString("-"),
                it.path("topic").asString("-")));
    return api.print(overview, table);
  }

  @Command(
      name = "acknowledge",
      description = {
        "Acknowledges a finding about the past, such as a loss, for the whole cluster.",
        "The finding stays listed, and is not urgent until it occurs again."
      })
  int acknowledge(
      @Mixin AdminApiClient api,
      @Parameters(paramLabel = "ID", description = "The finding's id, as the list shows it")
          String id,
      @Option(
              names = "--note",
              required = true,
              paramLabel = "TEXT",
              description = "How the finding was dealt with, for colleagues and the audit log")
          String note,
      @Option(
              names = "--count",
              paramLabel = "N",
              description = "Refuse if the finding's count has grown beyond N")
          @Nullable Long count) {
    JsonNode finding =
        api.send(
            "POST",
            "/api/v1/findings/" + AdminApiClient.encode(id) + "/acknowledge",
            RestFields.of("note", note, "count", count));
    return api.print(
        finding, TerminalText.singleLine("acknowledged: " + finding.path("text").asString()));
  }
}
