package io.escrowmq.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.rocketmq.DevRocketMq;
import io.escrowmq.server.process.ServerCommand;
import io.escrowmq.server.process.ServerProcess;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.MessageDecoder;
import org.apache.rocketmq.common.message.MessageExt;
import org.apache.rocketmq.remoting.protocol.RequestCode;

/**
 * A store on PostgreSQL with the rows that exist only during an operation or after an incident: a
 * live migration, a restore from an older dump, and deletions that a kill has interrupted. A second
 * schema has an unfinished migration. A trigger holds each operation before its last write.
 *
 * @param database the JDBC URL of the schema {@code mq}
 */
record InterruptedStore(Path folder, String database) {
  static final String TITLE = "interrupted";

  private static final int EXIT_UNREACHABLE = 6;
  private static final String MIGRATED = "migrated";
  private static final String MOVED = "moved";
  private static final String FOLLOWING = "following";
  private static final String REWOUND = "rewound";
  private static final String UNFINISHED = "unfinished";
  private static final List<String> DELETED = List.of(StoredBlocks.TOPIC, StoredArchive.TOPIC);

  private static final String HOLD_LAST_WRITES =
      """
      create or replace function public.refuse() returns trigger language plpgsql
        as 'begin raise exception ''held for the recording''; end';
      create trigger hold before delete on %s.mq_row for each row
        when (old.table_name in ('archive-trims', 'block-trims', 'planned-deletions', 'storage-copy'))
        execute function public.refuse()
      """;

  void write() throws Exception {
    Files.createDirectories(folder.resolve(StoredArchive.BUCKET));
    migrateFromRocketMq();
    try (ServerProcess source = startSource();
        ServerClients old = new ServerClients(source)) {
      rewind(source, old);
      interruptDeletions(source);
      source.stop();
    }
    run("drop function public.refuse cascade");
    DatabaseDumps.dumpPostgres(database, folder.resolve("dump.sql"));
    Files.delete(folder.resolve("data.log"));
  }

  void verify() throws Exception {
    try (ServerProcess source = startSource();
        ServerClients old = new ServerClients(source);
        ServerProcess server = start(source);
        ServerClients clients = new ServerClients(server)) {
      assertThat(clients.get("/api/v1/audit?action=storage.rewind").path("entries"))
          .as("the rewind is handled only once")
          .hasSize(1);
      assertThat(clients.bodies(REWOUND)).containsExactly("kept");
      new StoredSizeLimit(clients).verify(PackedStore.remembered(folder));

      for (String topic : DELETED) {
        clients.createTopic(topic);
        assertThat(clients.get("/api/v1/topics/" + topic).required("messages").asInt())
            .as("the messages of the deleted topic %s", topic)
            .isZero();
      }

      copyFirstMessage(clients, old);
      old.send(MIGRATED, "second", "second");
      commit(old, 2);
      await().atMost(StoredFeature.TIMEOUT).until(() -> offsetOf(clients, FOLLOWING) == 2);
      assertThat(clients.bodies(MIGRATED)).containsExactly("first", "second");
      assertThat(offsetOf(clients, MOVED)).isOne();
      server.stop();
      source.stop();
    }
    Path data = folder.resolve(UNFINISHED);
    assertThatThrownBy(() ->
            ServerProcess.startQuickly(
                    ServerProcess.jar(),
                    data,
                    Engine.POSTGRESQL.settings(data, unfinishedDatabase()))
                .close())
        .hasMessageContaining("did not finish");
  }

  private void migrateFromRocketMq() throws Exception {
    run(
        "create schema %1$s; set search_path to %1$s;".formatted(UNFINISHED)
            + ServerCommand.run(ServerProcess.jar(), "storage", "ddl", "--vendor", "postgresql"));
    run(HOLD_LAST_WRITES.formatted(UNFINISHED));
    System.setProperty("escrowmq.dev.rocketmq", inTree("kits/dev-rocketmq/target/lib"));
    DefaultMQProducer producer = new DefaultMQProducer("before-the-migration");
    try (DevRocketMq rocketMq =
        DevRocketMq.start(ServerProcess.newFolder("rocketmq"), List.of("escrowmq"), Map.of())) {
      producer.setNamesrvAddr(rocketMq.nameServer());
      producer.setSendMsgTimeout(ServerClients.TIMEOUT_MS);
      producer.setDefaultTopicQueueNums(1);
      producer.start();
      await("the broker's registration")
          .atMost(StoredFeature.RETENTION_PASS_TIMEOUT)
          .ignoreExceptions()
          .until(() -> !producer.fetchPublishMessageQueues("TBW102").isEmpty());
      producer.send(StoreContent.message(MIGRATED, "first"));
      assertThat(migrate(rocketMq, database)).isZero();
      assertThat(migrate(rocketMq, unfinishedDatabase())).isNotZero();
    } finally {
      producer.shutdown();
    }
  }

  /** Returns a path in the source tree of the server. */
  private static String inTree(String path) {
    return ServerProcess.jar().resolveSibling("../../" + path).normalize().toString();
  }

  private void rewind(ServerProcess source, ServerClients old) throws Exception {
    try (ServerProcess server = start(source);
        ServerClients clients = new ServerClients(server)) {
      copyFirstMessage(clients, old);
      commit(old, 1);
      clients.createTopic(REWOUND);
      clients.send(REWOUND, "kept", "kept");
      DatabaseDumps.dumpPostgres(database, folder.resolve("dump.sql"));
      clients.send(REWOUND, "lost", "lost");
      server.stop();
    }
    run("drop schema store, mq, %s cascade; drop function public.refuse".formatted(UNFINISHED));
    run(DatabaseDumps.read(folder));
  }

  private void interruptDeletions(ServerProcess source) throws Exception {
    run(HOLD_LAST_WRITES.formatted("mq"));
    try (ServerProcess server = start(source);
        ServerClients clients = new ServerClients(server)) {
      createGroups(clients);
      await().atMost(StoredFeature.TIMEOUT).until(() -> offsetOf(clients, MOVED) == 1);
      clients.join(MOVED);
      clients.createTopic(StoredArchive.TOPIC);
      clients.send(StoredArchive.TOPIC, "archived", "archived");
      new StoredArchive(clients).awaitArchived(1);
      List<StoredFeature> features =
          List.of(new StoredSizeLimit(clients), new StoredBlocks(clients));
      Properties remembered = new Properties();
      StoredFeature.prepareAll(features);
      StoredFeature.writeAll(features, remembered);
      PackedStore.remember(folder, remembered);
      for (String topic : DELETED) {
        clients.ask("DELETE", "/api/v1/topics/" + topic + "?expected=" + Long.MAX_VALUE, "");
      }
      server.kill();
    }
  }

  /** A link continues only if its source has the last migrated message. */
  private static void copyFirstMessage(ServerClients migrated, ServerClients old) throws Exception {
    MessageExt first = migrated.messages(migrated.queue(MIGRATED, 0)).getFirst();
    old.createTopic(MIGRATED);
    old.call(
        RequestCode.SEND_MESSAGE,
        Map.of(
            "producerGroup", "before-the-migration",
            "topic", MIGRATED,
            "defaultTopic", "TBW102",
            "defaultTopicQueueNums", "1",
            "queueId", "0",
            "sysFlag", "0",
            "flag", "0",
            "bornTimestamp", Long.toString(first.getBornTimestamp()),
            "properties",
                MessageDecoder.messageProperties2String(Map.of("UNIQ_KEY", first.getMsgId()))),
        first.getBody());
  }

  private static void commit(ServerClients old, long offset) throws Exception {
    createGroups(old);
    for (String group : List.of(MOVED, FOLLOWING)) {
      old.admin().updateConsumeOffset(old.broker(), group, old.queue(MIGRATED, 0), offset);
    }
  }

  private static void createGroups(ServerClients clients) throws Exception {
    for (String group : List.of(MOVED, FOLLOWING)) {
      clients.ask("PUT", "/api/v1/groups/" + group + "?create=true", "{\"maxRetries\":3}");
    }
  }

  private static long offsetOf(ServerClients clients, String group) throws Exception {
    return clients
        .get("/api/v1/groups/" + group)
        .path("queues")
        .valueStream()
        .filter(it -> it.path("topic").asString().equals(MIGRATED))
        .mapToLong(it -> it.path("committed").asLong())
        .sum();
  }

  /** Repeats the command if the official client's first connection times out on a busy machine. */
  private int migrate(DevRocketMq source, String target) {
    return await("the migration")
        .atMost(Duration.ofMinutes(10))
        .until(() -> migrateOnce(source, target), status -> status != EXIT_UNREACHABLE);
  }

  /** Runs {@code ./mq migrate} of the server's source tree, and returns the exit status. */
  private int migrateOnce(DevRocketMq source, String target) throws Exception {

    Path java = Path.of(System.getProperty("java.home"), "bin", "java");
    return new ProcessBuilder(
            java.toString(),
            "-XX:TieredStopAtLevel=1",
            "-jar",
            inTree("tools/migration/target/migration.jar"),
            "--follow",
            "--timeout-ms=60000",
            "--from",
            source.nameServer(),
            "--to",
            "jdbc:" + folder.resolve("data"),
            "--to-set",
            "storage.jdbc.url=" + target)
        .redirectErrorStream(true)
        .redirectOutput(ProcessBuilder.Redirect.INHERIT)
        .start()
        .waitFor();
  }

  /** Starts the link's source: an empty server in RocketMQ's place, which starts much faster. */
  private ServerProcess startSource() {
    return ServerProcess.start(
        ServerProcess.newFolder("source"),
        "--escrowmq.storage.type=rocksdb",
        "--escrowmq.storage.retention.max-age=36500d");
  }

  private ServerProcess start(ServerProcess source) {
    Path data = folder.resolve("data");
    List<String> settings = Engine.POSTGRESQL.settings(data, database);
    settings.addAll(
        List.of(
            "--escrowmq.link.old.kind=rocketmq",
            "--escrowmq.link.old.tls=false",
            "--escrowmq.link.old.servers=" + source.nameServer()));
    return ServerProcess.startQuickly(ServerProcess.jar(), data, settings);
  }

  private String unfinishedDatabase() {
    return database.replace("currentSchema=mq", "currentSchema=" + UNFINISHED);
  }

  private void run(String script) throws SQLException {
    DatabaseDumps.run(database, script);
  }
}
