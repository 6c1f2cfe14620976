package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.placement.PlacementPrinter;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.spi.storage.OwnCommand;
import java.io.PrintWriter;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import tools.jackson.databind.JsonNode;

@Command(
    name = "status",
    description =
        "Shows the leader, the replicas and their lag for each shard, the zones, databases, sizes and"
            + " moves, and the remedy for any problem; exit code 1 if there is a problem. Moves and warnings do not change the exit code.")
final class ClusterStatusCommand implements Callable<Integer> {

  static final String PATH = "/api/v1/cluster/status";

  private static final String UNKNOWN = "?";

  /** A lag that a busy follower has most of the time. */
  private static final long MIN_SHOWN_LAG_MS = 1000;

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Override
  public Integer call() {
    JsonNode answer = api.get(PATH);
    api.print(answer, out -> print(answer, out));
    return answer.path("well").asBoolean() ? ExitCode.OK : ExitCode.FAILED;
  }

  /** Prints one row for each shard, because a cluster with a shard map can have many. */
  private static void printMapped(JsonNode shards, JsonNode placement, PrintWriter out) {
    PlacementPrinter.printMembers(placement, out);
    out.println();
    ConsoleTable table = new ConsoleTable("SHARD", "BROKER", "BYTES", "LEADER", "OTHER REPLICAS");
    for (JsonNode shard : shards) {
      int number = shard.path("shard").asInt();
      JsonNode placed = placement.path("shards").path(number);
      String leader = "nobody";
      StringJoiner others = new StringJoiner(", ").setEmptyValue("-");
      for (JsonNode replica : shard.path("replicas")) {
        if (replica.path("role").asString().equals("LEADER")) {
          leader = replica.path("member").asString();
        } else if (!isMoveTarget(replica, placed)) {
          others.add(replica.path("member").asString() + remark(replica));
        }
      }
      table.row(
          number, shard.path("broker").asString(), PlacementPrinter.bytes(placed), leader, others);
    }
    table.print(out);
    PlacementPrinter.printMoves(placement, out);
    out.println();
  }

  private static void printOnDatabases(JsonNode placement, PrintWriter out) {
    PlacementPrinter.printDatabases(placement, out);
    out.println();
    new ConsoleTable("SHARD", "BROKER", "SERVER", "DATABASE")
        .rows(
            placement.path("shards"),
            it ->
                List.of(
                    it.path("shard").asInt(),
                    it.path("broker").asString(),
                    server(it, "nobody"),
                    it.path("database").asString()))
        .print(out);
    out.println();
  }

  private static boolean isMoveTarget(JsonNode replica, JsonNode placed) {
    String member = replica.path("member").asString();
    return placed.path("moves").findValuesAsString("to").contains(member)
        && !JsonText.list(placed.path("replicas")).contains(member);
  }

  /** Returns nothing for a follower that keeps up. */
  private static String remark(JsonNode replica) {
    StringJoiner remark = new StringJoiner("; ", " (", ")").setEmptyValue("");
    if (!role(replica).equals("follower")) {
      remark.add(role(replica));
    }
    if (replica.path("behindMs").asLong(0) >= MIN_SHOWN_LAG_MS) {
      remark.add("lag " + behind(replica));
    }
    return remark.toString();
  }

  private static void printUnmapped(JsonNode answer, PrintWriter out) {
    ConsoleTable table = new ConsoleTable("SHARD", "BROKER", "SERVER", "MEMBER", "ROLE", "LAG");
    for (JsonNode shard : answer.path("shards")) {
      int number = shard.path("shard").asInt();
      String broker = shard.path("broker").asString();
      if (shard.path("replicas").isEmpty()) {
        table.row(number, broker, server(shard, "nobody"), "-", "-", "-");
      }
      for (JsonNode it : shard.path("replicas")) {
        String member = it.path("member").asString();
        table.row(number, broker, server(it, UNKNOWN), member, role(it), behind(it));
      }
    }
    if (!answer.path("shards").isEmpty()) {
      table.print(out);
    }
    JsonNode placement = answer.path("placement");
    if (placement.path("members").findValuesAsString("zone").stream()
        .anyMatch(it -> !it.isEmpty())) {
      out.println();
      PlacementPrinter.printMembers(placement, out);
    } else if (!placement.path("members").isEmpty()) {
      List<String> sizes =
          placement.path("shards").valueStream().map(PlacementPrinter::bytes).toList();
      out.println("Size of each shard: " + String.join(", ", sizes) + ".");
    }
  }

  private static void print(JsonNode answer, PrintWriter out) {
    JsonNode placement = answer.path("placement");
    if (!placement.path("mapped").asBoolean()) {
      printUnmapped(answer, out);
    } else if (placement.path("databases").isEmpty()) {
      printMapped(answer.path("shards"), placement, out);
    } else {
      printOnDatabases(placement, out);
    }
    if (answer.path("drained").asBoolean()) {
      out.printf(
          OwnCommand.in(
              "%s is drained: restart it, or undo the drain with './mq cluster drain"
                  + " --undo'.%n"),
          answer.path("server").asString());
    }

    JsonText.printProblems(answer.path("troubles"), out);
    List<String> troubles = answer.path("troubles").findValuesAsString("text");
    for (JsonNode problem : placement.path("problems")) {
      String text = problem.path("text").asString();
      if (!troubles.contains(text)) {
        out.printf("Warning: %s%n  %s%n", text, problem.path("remedy").asString());
      }
    }
    if (answer.path("well").asBoolean()) {
      out.println(
          placement.path("mapped").asBoolean()
              ? mayStop(placement)
              : allIsWell(answer.path("shards")));
    }
  }

  private static String server(JsonNode of, String otherwise) {
    String server = of.path("server").asString();
    return server.isEmpty() ? otherwise : server;
  }

  private static String mayStop(JsonNode placement) {
    if (placement.path("shards").valueStream().anyMatch(it -> it.path("replicas").size() == 1)) {
      return "Every shard is served. A shard with one replica has no failover.";
    }
    return placement.path("problems").isEmpty()
        ? "All is well: any one server may be stopped."
        : "Any one server may be stopped.";
  }

  private static String allIsWell(JsonNode shards) {
    if (shards.isEmpty()) {
      return "All is well. This server does not share its store.";
    }
    return shards
                .path(0)
                .path("replicas")
                .valueStream()
                .filter(it -> !it.path("role").asString().equals("STANDBY"))
                .count()
            == 1
        ? "All is well. The store has one member, so it has no failover."
        : "All is well: any one server may be stopped.";
  }

  private static String role(JsonNode replica) {
    if (!replica.path("connected").asBoolean()) {
      return "silent";
    }
    String role = replica.path("role").asString();
    if (replica.path("witness").asBoolean() && !role.equals("JOINING")) {
      return "witness";
    }
    return switch (role) {
      case "LEADER" -> "leader";
      case "FOLLOWER" -> "follower";
      case "STANDBY" -> "standby";
      case "JOINING" -> "joining, no vote";
      default -> UNKNOWN;
    };
  }

  private static String behind(JsonNode replica) {
    if (replica.path("role").asString().equals("LEADER")) {
      return "-";
    }
    if (!replica.has("behindMs")) {
      return UNKNOWN;
    }
    if (replica.path("behindMs").asLong() == 0) {
      return "up to date";
    }
    String bytes =
        replica.has("behindBytes")
            ? String.format(
                Locale.ROOT, "%.1f MiB", replica.path("behindBytes").asLong() / (double) (1 << 20))
            : UNKNOWN;
    return String.format(
        Locale.ROOT, "%s, %.1f s", bytes, replica.path("behindMs").asLong() / 1000.0);
  }
}
