package io.escrowmq.rehearsal.drills;

import static io.escrowmq.rehearsal.site.Checks.await;
import static io.escrowmq.rehearsal.site.Checks.require;

import io.escrowmq.light.ClientException;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.rehearsal.load.LedgerMark;
import io.escrowmq.rehearsal.load.LightWorkload;
import io.escrowmq.rehearsal.load.Load;
import io.escrowmq.rehearsal.site.DatabasePair;
import io.escrowmq.rehearsal.site.Machine;
import io.escrowmq.rehearsal.site.RecoveryEvents;
import io.escrowmq.rehearsal.site.ServerCluster;
import io.escrowmq.rehearsal.site.Site;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Set;
import tools.jackson.databind.JsonNode;

/**
 * Adds a database with one shard, and resizes topics onto it. Then stops each database in turn and
 * fails it over, and restores the new one from a dump.
 */
final class SecondDatabaseDrill implements Drill {
  private static final Set<String> RESIZED_CARD_TOPICS =
      Set.of(LightWorkload.TOPIC, "card-charges");
  private static final List<String> CREDITING_GROUPS = List.of("credit-bank", "standing-orders");
  private static final int MIN_UNCREDITED = 10;

  @Override
  public String name() {
    return "add-database";
  }

  @Override
  public boolean isRecovery() {
    return true;
  }

  @Override
  public void run(Site site, Load load) throws Exception {
    require("the cluster has one database", site.databases().size() == 1);
    DatabasePair home = site.database();
    DatabasePair second = site.secondDatabase();
    addDatabase(site, load);

    second.primary().kill();
    requireOneFinding(site, second);
    requireService(site, load, home);
    FailoverDrill.failOver(second, load);
    site.awaitHealthy();

    Machine owner = ownerOfLastShard(site.servers());
    home.primary().kill();
    requireOneFinding(site, home);
    owner.follow("restart-server");
    requireService(site, load, second);
    FailoverDrill.failOver(home, load);
    site.awaitHealthy();

    load.recount();
    new RecoveryEvents(site).requireNone();
    restore(site, load);
  }

  private static void addDatabase(Site site, Load load) throws Exception {
    Machine operator = site.servers().first();
    DatabasePair second = site.secondDatabase();
    int shard = site.servers().brokerAddresses().size();
    operator.setVariable("SHARD", shard);
    operator.setVariable("VENDOR", second.product().vendor().id());
    second.install(site.authority());
    operator.follow("print-databases");
    runScript(operator, "home.sql", site.database());
    runScript(operator, "second.sql", second);

    List<String> _ = load.statements().takeFailedSends();
    site.servers().configureSecondDatabase();
    operator.follow("add-database");
    require(
        "only the new shard is in the new database",
        second.shardSchemas().equals(List.of("mq_" + shard))
            && site.database().shardSchemas().size() == shard);

    // Each key has unread messages in both databases when the consumers return.
    load.statements().stopConsumers();
    load.statements().awaitSends();
    operator.follow("spread-topics");
    load.statements().awaitSends();
    require("new statements are in the new database", count(second, LightWorkload.TOPIC) > 0);
    load.statements().startConsumers();
    load.awaitProgress();
    List<String> failures = load.statements().takeFailedSends();
    require("no send of the light client has failed " + failures, failures.isEmpty());
  }

  private static void runScript(Machine operator, String file, DatabasePair database)
      throws Exception {
    database.primary().write("shard.sql", Files.readString(operator.path(file)));
    database.primary().follow("create-shard");
  }

  private static Machine ownerOfLastShard(ServerCluster servers) throws Exception {
    String broker = servers.brokerAddresses().getLast();
    return servers.machines().stream()
        .filter(server -> broker.startsWith(server.address() + ":"))
        .findFirst()
        .orElseThrow();
  }

  private static void requireOneFinding(Site site, DatabasePair stopped) throws Exception {
    await(
        "the only urgent finding names the database " + stopped.name(),
        () -> {
          List<JsonNode> urgent = site.servers().urgentFindings();
          return urgent.size() == 1
              && urgent.getFirst().required("code").asString().equals("DATABASE_UNAVAILABLE")
              && urgent.getFirst().path("subject").asString().equals(stopped.name());
        },
        () -> ": " + site.servers().urgentFindings());
  }

  /** Checks new log-ins on every server, and the sends and deliveries of a database's shards. */
  private static void requireService(Site site, Load load, DatabasePair running) throws Exception {
    String secret = site.secrets().value("OPERATOR_SECRET");
    for (Machine server : site.servers().machines()) {
      await(
          "an operator logs in at " + server.name(),
          () ->
              site.servers().getAs("operator", secret, server, "cluster/status").statusCode()
                  == 200);
    }
    load.awaitTransactionsFrom(
        running.shardSchemas().stream().map(schema -> schema.replace("mq_", "escrowmq-")).toList());
    for (Machine server : site.servers().machines()) {
      await("a new client logs in at " + server.name(), () -> getsRoutes(site, server));
    }
    load.awaitOutboxCommits();
  }

  private static boolean getsRoutes(Site site, Machine server) throws Exception {
    try (EscrowClient client =
        site.connect(List.of(server), "cards", site.secrets().value("CARDS_SECRET"))) {
      return !new Wire(client).brokers(LightWorkload.TOPIC).isEmpty();
    } catch (ClientException e) {
      if (e.kind() == ClientException.Kind.REFUSED) {
        throw e;
      }
      throw new IOException(e);
    }
  }

  private static void restore(Site site, Load load) throws Exception {
    DatabasePair second = site.secondDatabase();
    List<LedgerMark> marks =
        load.markLedgers().stream().filter(it -> RESIZED_CARD_TOPICS.contains(it.topic())).toList();
    second.primary().follow("dump");
    // Without a backlog, the banks would agree even if no relay sent again.
    setCreditsPaused(site, true);
    long target = payments(second) + MIN_UNCREDITED;
    await("payments wait in the new database", () -> payments(second) >= target);
    load.awaitTransactionsFrom(List.of("escrowmq-" + site.database().shardSchemas().size()));
    load.statements().awaitSends();
    load.pause();

    site.secrets().generate("SECOND_PASSWORD");
    second.primary().follow("change-password");
    second.primary().follow("end-sessions");
    long before = payments(second);
    second.primary().follow("restore-dump");
    long lost = before - payments(second);
    require("the dump lacks " + lost + " payments", lost >= MIN_UNCREDITED);
    for (LedgerMark mark : marks) {
      mark.rewindTo(List.of(second), List.of(site.database()));
    }
    load.resume();
    site.servers().first().follow("declare-rewind");
    for (Machine server : site.servers().machines()) {
      server.follow("store-second-password");
    }
    site.awaitHealthy();
    setCreditsPaused(site, false);
    load.awaitProgress();
    load.recountAfterRewind();

    RecoveryEvents events = new RecoveryEvents(site);
    events.awaitResent(lost);
    List<JsonNode> rewinds =
        events.awaitAll("BROKER_REWOUND", "needs no person", RecoveryEvents::needsNoPerson);
    require(
        "only the restored database has gone back",
        rewinds.size() == 1
            && rewinds.getFirst().required("subject").asString().equals(second.name()));
    events.close(rewinds);
  }

  private static void setCreditsPaused(Site site, boolean paused) throws Exception {
    for (String group : CREDITING_GROUPS) {
      site.servers().setPaused(group, paused);
    }
  }

  private static long payments(DatabasePair database) throws Exception {
    return count(database, "transfers") + count(database, "standing-orders");
  }

  private static long count(DatabasePair database, String topic) throws Exception {
    return database.countInShards(
        "SHARD.mq_message join SHARD.mq_queue using (queue_id) where topic = '" + topic + "'");
  }
}
