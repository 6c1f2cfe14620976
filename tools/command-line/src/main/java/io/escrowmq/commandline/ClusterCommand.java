package io.escrowmq.commandline;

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
      ClusterMemberCommand.class
    })
final class ClusterCommand extends ParentCommand {

  @Command(name = "info", description = "Shows the server's identity, addresses and health.")
  int info(@Mixin AdminApiClient adminApiClient) {
    JsonNode answer = adminApiClient.get("/api/v1/cluster");
    ConsoleTable consoleTable = new ConsoleTable("cluster", answer.path("cluster").asString());
    for (String fact : List.of("broker", "advertised", "version", "storage")) {
      consoleTable.row(fact, answer.path(fact).asString());
    }
    consoleTable.row("durability", ConsoleTable.enumLabel(answer.path("durability")));
    StringJoiner survives = new StringJoiner(", ").setEmptyValue("nothing");
    answer.path("survives").forEach(mishap -> survives.add(ConsoleTable.enumLabel(mishap)));
    consoleTable.row("survives", survives.toString());
    boolean canSend = answer.path("health").path("canSend").asBoolean();
    consoleTable.row(
        "health", canSend ? "UP" : "DOWN: " + answer.path("health").path("reason").asString());
    for (JsonNode server : answer.path("servers")) {
      consoleTable.row(
          "server " + server.path("name").asString(),
          "name server " + server.path("nameServer").asString());
    }
    for (JsonNode broker : answer.path("brokers")) {
      consoleTable.row(
          "broker " + broker.path("name").asString(),
          broker.path("served").asBoolean()
              ? broker.path("address").asString() + " on " + broker.path("server").asString()
              : "not served");
    }
    answer
        .path("endpoints")
        .forEachEntry((role, address) -> consoleTable.row(role, address.asString()));
    answer.path("statistics").forEachEntry((name, value) -> consoleTable.row(name, value.asLong()));
    return adminApiClient.print(answer, consoleTable);
  }
}
