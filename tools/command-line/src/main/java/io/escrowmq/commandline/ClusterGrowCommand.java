package io.escrowmq.commandline;

import io.escrowmq.commandline.common.ExitCode;
import io.escrowmq.commandline.placement.PlacementChangeRunner;
import io.escrowmq.commandline.placement.PlacementOptions;
import io.escrowmq.commandline.placement.PlacementSource;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.commandline.rest.OperationPoller;
import io.escrowmq.commandline.text.JsonText;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.io.PrintWriter;
import java.util.Map;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import tools.jackson.databind.JsonNode;

/** {@code mq cluster grow}: adds shards to a running cluster. */
@Command(
    name = "grow",
    description =
        "Adds shards, and waits until they are served. On a database, adds none if tables or grants are"
            + " missing. On a replicated store, on several databases and with --database, first prints the plan and asks for confirmation. New"
            + " topics use the new shards; existing topics keep their queues until you resize them. Shards cannot be removed.")
final class ClusterGrowCommand implements Callable<Integer> {

  @Mixin private AdminApiClient api = new AdminApiClient();

  @Option(
      names = "--shards",
      paramLabel = "N",
      required = true,
      description = "The total number of shards, including the existing ones.")
  private int shards;

  @Option(
      names = "--database",
      paramLabel = "NAME",
      description =
          "The database of the new shards, as 'cluster database list' prints it; default: home")
  private @Nullable String database;

  @Mixin private PlacementOptions options = new PlacementOptions();

  @Override
  public Integer call() {
    PlacementChangeRunner runner = new PlacementChangeRunner(api, options);
    if (database != null) {
      return runner.grow(shards, database);
    }
    JsonNode placement = api.get(PlacementSource.PATH);
    int databases = placement.path("databases").size();
    return options.preview || placement.path("movable").asBoolean() || databases > 1
        ? runner.grow(shards, databases > 0 ? PlacementReport.HOME_DATABASE : null)
        : growOnDatabase();
  }

  /** Asks for no confirmation, because released scripts pass no {@code --yes}. */
  private int growOnDatabase() {
    String path = "/api/v1/cluster/shards" + options.reason.query();
    JsonNode result = api.send("PUT", path, Map.of("shards", shards));
    if (options.noWait) {
      return api.print(result, "The cluster has " + shards + " shards.");
    }
    JsonNode status =
        OperationPoller.until(
            this::allServed, api.get(ClusterStatusCommand.PATH), api, ClusterStatusCommand.PATH);
    api.print(result, out -> printResult(result.path("addedBrokers"), status, out));
    return allServed(status) ? ExitCode.OK : ExitCode.FAILED;
  }

  private boolean allServed(JsonNode status) {
    return status
            .path("shards")
            .valueStream()
            .filter(shard -> !shard.path("address").asString().isEmpty())
            .count()
        >= shards;
  }

  private void printResult(JsonNode added, JsonNode status, PrintWriter out) {
    if (!allServed(status)) {
      out.println("The cluster has " + shards + " shards, but not all are served.");
      JsonText.printProblems(status.path("troubles"), out);
    } else if (added.isEmpty()) {
      out.println("The cluster already has this number of shards; nothing changed.");
    } else {
      for (int number = shards - added.size(); number < shards; number++) {
        JsonNode shard = status.path("shards").path(number);
        out.println(
            "Added "
                + shard.path("broker").asString()
                + " at "
                + shard.path("address").asString()
                + ".");
      }
      out.println(PlacementChangeRunner.topicAdvice(shards));
    }
  }
}
