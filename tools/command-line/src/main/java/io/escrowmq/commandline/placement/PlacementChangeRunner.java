package io.escrowmq.commandline.placement;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.common.CommandEnvironment.StandardStream;
import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.placement.ChangeProgress.Goal;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.commandline.text.RestFields;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.TimeSource;
import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Runs a change of the placement: prints the plan, asks for confirmation, starts the change, and
 * follows its progress. Each public method returns the exit code.
 */
public final class PlacementChangeRunner {

  private static final Goal STARTED = new Goal(_ -> false, 0, List.of());

  private final AdminApiClient api;
  private final PlacementOptions options;
  private final TimeSource time;

  public PlacementChangeRunner(AdminApiClient api, PlacementOptions options) {
    this(api, options, TimeSource.system());
  }

  PlacementChangeRunner(AdminApiClient api, PlacementOptions options, TimeSource time) {
    this.api = api;
    this.options = options;
    this.time = time;
  }

  /**
   * Adds shards. The JSON output also has the fields that the command prints on one database.
   *
   * @param database the database of the new shards; null on a replicated store
   */
  public int grow(int shards, @Nullable String database) {
    return run(
        RestFields.of("kind", "GROW", "shards", shards, "database", database),
        new Goal(_ -> false, shards, List.of()),
        database == null ? PlanPrinter::print : PlanPrinter::printOnDatabases,
        result -> {
          List<String> added = result.path("plan").path("newShards").findValuesAsString("broker");
          result.put("shards", shards);
          added.forEach(result.putArray("addedBrokers")::add);
        },
        placement ->
            "All %s shards are served.%n".formatted(shards)
                + topicAdvice(shards)
                + (database == null ? "" : databaseAdvice(database, placement)));
  }

  private static String databaseAdvice(String database, JsonNode placement) {
    List<String> brokers = PlacementPrinter.brokersIn(database, placement);
    return brokers.isEmpty() || placement.path("databases").size() < 2
        ? ""
        : "%nTo put a topic into database %s alone, pass '--brokers %s'."
            .formatted(database, String.join(",", brokers));
  }

  /** Says how topics get onto the shards that were added. */
  public static String topicAdvice(int shards) {
    return OwnCommand.in(
        "New topics use all "
            + shards
            + " shards. Existing topics keep their queues until you resize them:"
            + " './mq topic update NAME --brokers all --preview'.");
  }

  int addDatabase(String name) {
    return changeDatabase("ADD_DATABASE", name, it -> growthAdvice(name, it.path("shards").size()));
  }

  private static String growthAdvice(String database, int shards) {
    return "Database %s belongs to the cluster. To create shards in it, name their new total:%n"
            .formatted(database)
        + OwnCommand.in(
            "'./mq cluster grow --shards %s --database %s' doubles the number of shards."
                .formatted(2 * shards, database));
  }

  int removeDatabase(String name) {
    return changeDatabase(
        "REMOVE_DATABASE",
        name,
        _ -> "Database " + name + " has left the cluster. Its settings can be removed.");
  }

  private int changeDatabase(String kind, String name, Function<JsonNode, String> success) {
    return run(
        RestFields.of("kind", kind, "database", name),
        STARTED,
        PlanPrinter::printOnDatabases,
        _ -> {},
        success);
  }

  int rebalance(List<String> addedMembers, @Nullable Integer replicas) {
    return move(
        RestFields.of("kind", "REBALANCE", "members", addedMembers, "replicas", replicas),
        new Goal(_ -> true, 0, List.of()),
        "The replicas are balanced.");
  }

  /** Moves the replicas of some members away, and removes the members. */
  public int removeMembers(List<String> members) {
    return move(
        RestFields.of("kind", "REMOVE_MEMBERS", "members", members),
        new Goal(_ -> true, 0, members),
        String.join(", ", members)
            + (members.size() == 1
                ? " is no longer a member. If its server is running, stop it."
                : " are no longer members. If their servers are running, stop them."));
  }

  int moveReplica(int shard, String from, String to) {
    return move(
        RestFields.of("kind", "MOVE_REPLICA", "shard", shard, "from", from, "to", to),
        new Goal(it -> it == shard, 0, List.of()),
        "The replica of shard " + shard + " has moved to " + to + ".");
  }

  int cancelMoves(int shard) {
    return run(
        RestFields.of("kind", "CANCEL_MOVES", "shard", shard),
        STARTED,
        PlanPrinter::printCancelled,
        _ -> {},
        _ -> "Shard " + shard + " has no move left that can be cancelled.");
  }

  private int move(Map<String, Object> request, Goal goal, String success) {
    return run(request, goal, PlanPrinter::print, _ -> {}, _ -> success);
  }

  private int run(
      Map<String, Object> request,
      Goal goal,
      BiConsumer<JsonNode, PrintWriter> printer,
      Consumer<ObjectNode> addJsonFields,
      Function<JsonNode, String> success) {
    JsonNode plan = api.send("POST", PlacementSource.PATH + "/plans", request);
    if (options.preview) {
      return api.print(plan, out -> printer.accept(plan, out));
    }
    ObjectNode result = confirmAndStart(request, plan, printer);
    addJsonFields.accept(result);
    JsonNode started = result.path("placement");
    if (!ChangeProgress.of(started, goal).isDone()) {
      if (options.noWait) {
        return api.print(
            result,
            OwnCommand.in("The change has started. './mq cluster status' shows its progress."));
      }
      result.set("placement", follow(started, goal));
    }
    if (!goal.equals(STARTED)) {
      requireEffect(result, goal);
    }
    return api.print(result, success.apply(result.path("placement")));
  }

  private ObjectNode confirmAndStart(
      Map<String, Object> request, JsonNode plan, BiConsumer<JsonNode, PrintWriter> printer) {
    PrintWriter out = api.json ? api.err() : api.out();
    printer.accept(plan, out);
    out.flush();
    if (!PlanPrinter.isEmpty(plan)) {
      options.confirmation.require("Carry out this plan?", "nothing was changed");
    }
    JsonNode result =
        api.send("POST", PlacementSource.PATH + "/changes" + options.reason.query(), request);
    if (!PlanPrinter.haveSameSteps(plan, result.path("plan"))) {
      out.println(
          "The cluster has changed since that plan was made. The servers follow this plan:");
      printer.accept(result.path("plan"), out);
      out.flush();
    }
    return result.asObject();
  }

  private JsonNode follow(JsonNode started, Goal goal) {
    api.err().println("The change has started. Ctrl-C ends only this display, not the change.");
    boolean terminal = api.environment().isTerminal(StandardStream.ERR);
    return new ChangeFollower(new PlacementSource(api, started), api.rawErr(), time, terminal)
        .follow(started, goal);
  }

  /** Throws if the moves have ended without their effect, because an operator cancelled them. */
  private static void requireEffect(JsonNode result, Goal goal) {
    JsonNode report = result.path("placement");
    List<String> missing = new ArrayList<>();
    // A later move can undo an earlier one, so the last move that names a member counts.
    Map<Integer, Map<String, Boolean>> expected = new TreeMap<>();
    for (JsonNode move : result.path("plan").path("moves")) {
      Map<String, Boolean> stores =
          expected.computeIfAbsent(move.path("shard").asInt(), _ -> new HashMap<>());
      stores.put(move.path("from").asString(), false);
      stores.put(move.path("to").asString(), true);
      stores.remove("");
    }
    expected.forEach((shard, stores) -> {
      List<String> replicas = JsonText.list(report.path("shards").path(shard).path("replicas"));
      if (stores.entrySet().stream()
          .anyMatch(it -> replicas.contains(it.getKey()) != it.getValue())) {
        missing.add("shard " + shard + " is on " + String.join(", ", replicas));
      }
    });
    report.path("members").findValuesAsString("member").stream()
        .filter(goal.removedMembers()::contains)
        .forEach(member -> missing.add(member + " is still a member"));
    if (!missing.isEmpty()) {
      throw new CliException(
          ExitCode.FAILED,
          "another command cancelled or replaced a part of the plan: " + String.join("; ", missing),
          "The audit log shows that command. To finish the change, run this command again.");
    }
  }
}
