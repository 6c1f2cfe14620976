package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;

@Command(
    name = "cluster",
    description = "Manages the server and the other servers that share or replicate its store.",
    subcommands = {
      ClusterStatusCommand.class,
      ClusterDrainCommand.class,
      ClusterGrowCommand.class,
      ClusterMemberCommand.class,
      ClusterPromoteCommand.class
    })
final class ClusterCommand extends ParentCommand {

  @Command(
      name = "show",
      aliases = "info",
      description = "Shows the server's identity, addresses and health.")
  int info(@Mixin AdminApiClient api) {
    JsonNode answer = api.get("/api/v1/cluster");
    ConsoleTable table = new ConsoleTable("cluster", answer.path("cluster").asString());
    for (String fact : List.of("broker", "advertised", "version", "storage")) {
      table.row(fact, answer.path(fact).asString());
    }
    table.row("durability", ConsoleTable.enumLabel(answer.path("durability")));
    StringJoiner survives = new StringJoiner(", ").setEmptyValue("nothing");
    answer.path("survives").forEach(mishap -> survives.add(ConsoleTable.enumLabel(mishap)));
    table.row("survives", survives.toString());
    boolean canSend = answer.path("health").path("canSend").asBoolean();
    table.row(
        "health", canSend ? "UP" : "DOWN: " + answer.path("health").path("reason").asString());
    for (JsonNode server : answer.path("servers")) {
      table.row(
          "server " + server.path("name").asString(),
          "name server " + server.path("nameServer").asString());
    }
    for (JsonNode broker : answer.path("brokers")) {
      table.row(
          "broker " + broker.path("name").asString(),
          broker.path("served").asBoolean()
              ? broker.path("address").asString() + " on " + broker.path("server").asString()
              : "not served");
    }
    answer.path("endpoints").forEachEntry((role, address) -> table.row(role, address.asString()));
    answer.path("statistics").forEachEntry((name, value) -> table.row(name, value.asLong()));
    return api.print(answer, table);
  }
}
