package io.escrowmq.commandline.placement;

import io.escrowmq.commandline.text.ConsoleTable;
import io.escrowmq.commandline.text.JsonText;
import java.io.PrintWriter;
import java.util.List;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;

/** Prints and compares the plans of the REST API. */
final class PlanPrinter {

  private PlanPrinter() {}

  /** Prints the members, shards and moves of a plan, the bytes to copy, and the members' use. */
  static void print(JsonNode plan, PrintWriter out) {
    printMembers("Members to add: ", plan.path("addedMembers"), out);
    printMembers(
        "Members to remove when their replicas have moved: ", plan.path("removedMembers"), out);
    if (!plan.path("newShards").isEmpty()) {
      new ConsoleTable("NEW SHARD", "BROKER", "REPLICAS")
          .rows(plan.path("newShards"), PlanPrinter::newShard)
          .print(out);
    }
    printMoves(plan, out);
    if (isEmpty(plan)) {
      out.println("No member, shard or replica needs to change.");
    } else if (plan.path("moves").isEmpty()) {
      out.println("No replica moves: 0 B to copy.");
    } else {
      out.println(
          count(plan.path("moves").size(), "move")
              + ": "
              + JsonText.size(plan.path("bytesToCopy"))
              + " to copy.");
    }
    if (!isEmpty(plan) && !plan.path("uses").isEmpty()) {
      new ConsoleTable("MEMBER AFTERWARDS", "REPLICAS", "DISK", "HEAP")
          .rows(plan.path("uses"), PlanPrinter::use)
          .print(out);
    }
  }

  private static List<?> use(JsonNode use) {
    return List.of(
        use.path("member").asString(),
        use.path("replicas").asInt(),
        share(use.path("usedDiskBytes"), use.path("diskBytes")),
        share(use.path("neededHeapBytes"), use.path("heapBytes")));
  }

  private static String share(JsonNode part, JsonNode whole) {
    return whole.asLong() <= 0
        ? "?"
        : Math.round(100.0 * part.asLong() / whole.asLong()) + " % of " + JsonText.size(whole);
  }

  /** Prints the databases and shards of a plan for a cluster on databases. */
  static void printOnDatabases(JsonNode plan, PrintWriter out) {
    printMembers("Database to add: ", plan.path("addedDatabases"), out);
    printMembers("Database to remove: ", plan.path("removedDatabases"), out);
    if (!plan.path("newShards").isEmpty()) {
      new ConsoleTable("NEW SHARD", "BROKER", "DATABASE")
          .rows(plan.path("newShards"), PlanPrinter::newShard)
          .print(out);
      out.println("Nothing is copied. A shard cannot be removed, and never leaves its database.");
    }
    if (isEmpty(plan)) {
      out.println("No database or shard needs to change.");
    }
  }

  /** Prints the plan of a cancellation, which lists the moves that end. */
  static void printCancelled(JsonNode plan, PrintWriter out) {
    out.println(plan.path("moves").isEmpty() ? "No move can be cancelled." : "Moves to cancel:");
    plan.path("moves").forEach(it -> out.println("  from " + from(it) + " to " + to(it)));
  }

  private static void printMoves(JsonNode plan, PrintWriter out) {
    if (!plan.path("moves").isEmpty()) {
      new ConsoleTable("SHARD", "FROM", "TO", "BYTES")
          .rows(plan.path("moves"), PlanPrinter::move)
          .print(out);
    }
  }

  private static void printMembers(String label, JsonNode members, PrintWriter out) {
    if (!members.isEmpty()) {
      out.println(label + JsonText.joined(members));
    }
  }

  private static List<?> newShard(JsonNode shard) {
    return List.of(
        shard.path("shard").asInt(),
        shard.path("broker").asString(),
        shard.path("replicas").isEmpty()
            ? shard.path("database").asString("-")
            : JsonText.joined(shard.path("replicas")));
  }

  private static List<?> move(JsonNode move) {
    return List.of(
        move.path("shard").asInt(), from(move), to(move), JsonText.size(move.path("bytes")));
  }

  static String from(JsonNode move) {
    String from = move.path("from").asString();
    return from.isEmpty() ? "(new replica)" : from;
  }

  static String to(JsonNode move) {
    String to = move.path("to").asString();
    return to.isEmpty() ? "(deleted)" : to;
  }

  static String count(long number, String noun) {
    return number + " " + noun + (number == 1 ? "" : "s");
  }

  static boolean isEmpty(JsonNode plan) {
    return steps(plan).isEmpty();
  }

  /** Whether two plans have the same steps. Sizes are ignored, because shards keep growing. */
  static boolean haveSameSteps(JsonNode one, JsonNode other) {
    return steps(one).equals(steps(other));
  }

  private static List<String> steps(JsonNode plan) {
    return Stream.of(
            plan.path("addedMembers").valueStream().map(it -> "add " + it),
            plan.path("removedMembers").valueStream().map(it -> "remove " + it),
            plan.path("addedDatabases").valueStream().map(it -> "add " + it),
            plan.path("removedDatabases").valueStream().map(it -> "remove " + it),
            plan.path("newShards").valueStream().map(JsonNode::toString),
            plan.path("moves")
                .valueStream()
                .map(it -> it.path("shard") + " " + from(it) + " " + to(it)))
        .flatMap(steps -> steps)
        .sorted()
        .toList();
  }
}
