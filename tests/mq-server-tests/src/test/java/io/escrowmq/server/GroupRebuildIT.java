package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.receiver.InboxReceiver;
import io.escrowmq.receiver.InboxSubscription;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.Sql;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Rebuilds a read model that two instances derive from a topic on two shards. */
final class GroupRebuildIT {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final int ORDERS = 8;
  private static final int EVENTS = 5;

  private final JdbcDataSource database = new JdbcDataSource();
  private final AtomicBoolean failing = new AtomicBoolean(true);
  private final AtomicInteger generation = new AtomicInteger();

  @Test
  void everyMessageTakesEffectOnceMoreAndInOrder(@TempDir Path directory) throws Exception {
    database.setURL("jdbc:h2:mem:rebuilt;LOCK_TIMEOUT=60000");
    try (RunningServer server = startTwoShards(directory);
        Connection connection = database.getConnection();
        EscrowClient first = EscrowClient.at(server.nameServer()).start();
        EscrowClient second = EscrowClient.at(server.nameServer()).start()) {
      Sql sql = Sql.on(connection);
      createTables(sql);
      await()
          .atMost(TIMEOUT)
          .until(() -> mq(server, "topic create orders --queues 2").startsWith("0"));
      InboxSubscription dying = listen(first);
      InboxSubscription surviving = listen(second);
      for (int event = 0; event < EVENTS; event++) {
        for (int order = 0; order < ORDERS; order++) {
          first.send(Outgoing.to("orders", "" + event).orderedBy("order-" + order));
        }
      }
      awaitView(sql, 0);
      await()
          .atMost(TIMEOUT)
          .until(() ->
              mq(server, "group reset view orders --earliest --preview")
                  .contains("40 messages to redeliver"));
      assertThat(mq(server, "group reset view orders --earliest --yes"))
          .contains("inbox skips", "group rebuild");

      assertThat(mq(server, "group rebuild view --yes"))
          .contains("rebuilding group view from 40 messages of orders (none is missing)");

      await()
          .atMost(TIMEOUT)
          .until(() -> dying.problem().orElse("").contains("the view is locked"));
      assertThat(mq(server, "group rebuild view --yes")).contains("already waits");
      awaitView(sql, 0);
      dying.close();
      failing.set(false);
      awaitView(sql, 1);
      assertThat(generation).hasValue(1);
      await().atMost(TIMEOUT).until(() -> surviving.problem().isEmpty());
      assertThat(server.json("/api/v1/recovery-events").required("items")).isEmpty();
    }
  }

  private static RunningServer startTwoShards(Path directory) throws Exception {
    String address;
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      address = "127.0.0.1:" + socket.getLocalPort();
    }
    return RunningServer.start(
        directory.resolve("data"),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + address,
        "--escrowmq.storage.raft.address=" + address,
        "--escrowmq.cluster.shards=2");
  }

  private static String mq(RunningServer server, String command) {
    return DevicesIT.mq(server, command.split(" ", -1));
  }

  private static void createTables(Sql sql) throws SQLException {
    sql.update(
        "create table events (id int auto_increment, shop_order varchar(9), event int, generation int)");
    sql.update(
        TableSchema.DEFAULT.script(
            DatabaseVendor.H2, ApplicationTable.INBOX, ApplicationTable.INBOX_CHECKPOINT));
  }

  private InboxSubscription listen(EscrowClient client) {
    return InboxReceiver.of(client, database)
        .onRebuild(connection -> {
          Sql.on(connection).update("delete from events");
          if (failing.get()) {
            throw new IllegalStateException("the view is locked");
          }
          generation.incrementAndGet();
        })
        .listen(
            Listening.to("orders", "view").byQueue(),
            (message, connection) ->
                Sql.on(connection)
                    .update(
                        "insert into events (shop_order, event, generation) values (?, ?, ?)",
                        message.orderingKey().orElseThrow(),
                        message.text(),
                        generation.get()));
  }

  private static void awaitView(Sql sql, int expectedGeneration) {
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          List<String> orders =
              sql.texts(
                  "select min(generation) || ':' || listagg(event, '') within group (order by id) from events group by shop_order");
          assertThat(orders).hasSize(ORDERS).containsOnly(expectedGeneration + ":01234");
        });
  }
}
