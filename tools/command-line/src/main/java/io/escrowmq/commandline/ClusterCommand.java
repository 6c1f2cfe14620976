package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ParentCommand;
import io.escrowmq.commandline.placement.DatabaseCommand;
import io.escrowmq.commandline.placement.RebalanceCommand;
import io.escrowmq.commandline.placement.ShardCommand;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.ReasonOption;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import java.io.PrintWriter;
import java.util.List;
import java.util.StringJoiner;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.JsonNode;

@Command(
    name = "cluster",
    description = "Manages the server and the other servers that share or replicate its store.",
    subcommands = {
      ClusterStatusCommand.class,
      ClusterDrainCommand.class,
      ClusterGrowCommand.class,
      RebalanceCommand.class,
      ShardCommand.class,
      ClusterMemberCommand.class,
      DatabaseCommand.class,
      ClusterPromoteCommand.class,
      ClusterRescueCommand.class
    })
final class ClusterCommand extends ParentCommand {

  @Command(name = "show", description = "Shows the server's identity, addresses and health.")
  int info(@Mixin AdminApiClient api) {
    JsonNode answer = api.get("/api/v1/cluster");
    ConsoleTable table = new ConsoleTable("cluster", answer.path("cluster").asString());
    for (String fact : List.of("broker", "advertised", "version", "storage")) {
      table.row(fact, answer.path(fact).asString());
    }
    table.row("durability", ConsoleTable.enumLabel(answer.path("durability")));
    StringJoiner survives = new StringJoiner(", ").setEmptyValue("nothing");
    answer.path("survives").forEach(mishap -> survives.add(ConsoleTable.enumLabel(mishap)));
    // Only a broker knows the guarantees of its store.
    boolean idle = answer.path("statistics").path("cluster-shards-served-here").asInt(-1) == 0;
    table.row("survives", idle ? "unknown: this server serves no shard" : survives.toString());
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

  @Command(
      name = "differences",
      description =
          "Lists the users, topics, groups and other objects that differ between brokers, with the commands that resolve each.")
  int differences(@Mixin AdminApiClient api) {
    JsonNode answer = api.get("/api/v1/configuration/differences");
    if (answer.path("differences").isEmpty()) {
      return api.print(
          answer,
          answer.has("missingBrokers")
              ? "No differences are known, but some brokers do not answer."
              : "All brokers have the same configuration.");
    }
    return api.print(
        answer, out -> answer.path("differences").forEach(it -> printDifference(it, out)));
  }

  private static void printDifference(JsonNode difference, PrintWriter out) {
    out.println(difference.path("kind").asString() + " " + difference.path("name").asString());
    for (JsonNode variant : difference.path("variants")) {
      out.println(
          (variant.path("exists").asBoolean() ? "  on " : "  absent on ")
              + JsonText.joined(variant.path("brokers")));
      variant.path("settings").forEach(it -> out.println("    " + it.asString()));
      variant
          .path("command")
          .stringValueOpt()
          .ifPresent(it -> out.println("    for all brokers: " + it));
    }
  }

  @Command(
      name = "resolve",
      description =
          "Gives all brokers the state that an object has on one broker; deletes the object if that broker lacks it.")
  int resolve(
      @Mixin AdminApiClient api,
      @Parameters(
              paramLabel = "KIND",
              description = "As 'differences' prints it, such as user or topic")
          String kind,
      @Parameters(paramLabel = "NAME") String name,
      @Option(
              names = "--from",
              required = true,
              paramLabel = "BROKER",
              description = "The broker whose state is kept")
          String from,
      @Option(
              names = "--yes",
              description = "Also if a topic's retention becomes shorter on some broker")
          boolean confirm,
      @Mixin ReasonOption reason) {
    api.send(
        "POST",
        "/api/v1/configuration/resolutions",
        RestFields.of(
            "kind", kind, "name", name, "from", from, "confirm", confirm, "reason", reason.text));
    return api.done(kind + " " + name + " is on all brokers as on " + from);
  }
}
