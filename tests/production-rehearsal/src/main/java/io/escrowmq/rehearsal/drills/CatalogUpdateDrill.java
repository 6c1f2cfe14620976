package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.ReleaseBuild;
import io.escrowmq.rehearsal.site.ServerCluster;
import io.escrowmq.rehearsal.site.Site;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import tools.jackson.databind.JsonNode;

/**
 * Updates each server from the last release without a catalog, whose shards differ in a permission
 * and a topic.
 */
final class CatalogUpdateDrill implements Drill {
  private final Path tree;

  CatalogUpdateDrill(Path tree) {
    this.tree = tree;
  }

  @Override
  public String name() {
    return "update-ab151b06";
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    ServerCluster servers = site.servers();
    try (ShardProbe probe = new ShardProbe(site, "branch")) {
      servers
          .first()
          .run(
              """
              mq acl delete branch Topic:branch --broker escrowmq-1
              mq topic update card-reminders --queues 3 --retention 40d --broker escrowmq-2 --yes
              """);
      requireDifferences(servers, probe);
      for (Machine server : servers.machines()) {
        servers.installVersion(server, tree);
        server.follow("restart-server");
        site.awaitHealthy();
        load.awaitProgress();
      }
      await("the status reports differences", () -> !findings(servers, "BROKERS_DIFFER").isEmpty());
      requireDifferences(servers, probe);
      resolve(servers, servers.first().follow("list-differences"));
      require("every shard accepts the user", probe.acceptingShards().size() == 3);
      require("the topic has kept its queues", queues(servers).equals(List.of(2, 2, 3)));
    }
    upgradeTables(site);
    load.banks().enableRepairs();
  }

  @Override
  public Optional<ReleaseBuild> installedRelease() {
    return Optional.of(ReleaseBuild.WITHOUT_CATALOG);
  }

  private static void requireDifferences(ServerCluster servers, ShardProbe probe) throws Exception {
    require("only shard 1 refuses the user", probe.acceptingShards().equals(List.of(0, 2)));
    require("only shard 2 has a third queue", queues(servers).equals(List.of(2, 2, 3)));
  }

  /** Runs the printed commands that choose the variants of shard 0. */
  private static void resolve(ServerCluster servers, String report) throws Exception {
    List<String> commands =
        Pattern.compile("mq cluster resolve .* --from escrowmq-0")
            .matcher(report)
            .results()
            .map(MatchResult::group)
            .toList();
    require("exactly the two differences have a command: " + commands, commands.size() == 2);
    for (String command : commands) {
      servers.first().run(command + " --yes");
    }
    await("no difference remains", () -> findings(servers, "BROKERS_DIFFER").isEmpty());
  }

  private static void upgradeTables(Site site) throws Exception {
    Machine primary = site.database().primary();
    // A statement gives up if it would block sends; the finding then lists the remaining ones.
    await(
        "the status asks for no further statements",
        () -> {
          List<JsonNode> pending = findings(site.servers(), "STORE_INDEXES_OUTDATED");
          for (JsonNode finding : pending) {
            primary.write(
                "upgrade.sql",
                finding.required("text").asString().replaceFirst(".*?one by one: ", ""));
            Machine.Result _ = primary.attempt("psql messages -v ON_ERROR_STOP=1 -f upgrade.sql");
          }
          return pending.isEmpty();
        });
  }

  private static List<Integer> queues(ServerCluster servers) throws Exception {
    List<Integer> queues = new ArrayList<>();
    for (int shard = 0; shard < 3; shard++) {
      queues.add(
          servers
              .get(servers.first(), "topics/card-reminders?broker=escrowmq-" + shard)
              .findValue("writeQueues")
              .asInt());
    }
    return queues;
  }

  private static List<JsonNode> findings(ServerCluster servers, String code) throws Exception {
    return servers
        .get(servers.first(), "overview")
        .required("findings")
        .valueStream()
        .filter(finding -> finding.required("code").asString().equals(code))
        .toList();
  }
}
