package io.escrowmq.outbox;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The promises of the outbox, on each database. */
abstract class OutboxContract {
  static final OutboxTable TABLE = OutboxTable.create();

  final FakeBrokers brokers = new FakeBrokers();
  TestDatabase database;
  SteppedRelay relay;

  abstract TestDatabase newDatabase() throws SQLException;

  @BeforeEach
  void open() throws SQLException {
    database = newDatabase();
    relay = new SteppedRelay(database, brokers);
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  static Outgoing keyed(String key, String body) {
    return Outgoing.to("t", body).orderedBy(key);
  }

  void assertDrained() throws SQLException {
    assertThat(relay.machine.problem()).isNull();
    assertThat(relay.admin.count()).isEqualTo(OutboxAdmin.Counts.NONE);
  }

  @Test
  void sendsExactlyTheCommittedRowsWhateverTheOrderOfIds() throws Exception {
    Connection slow = database.begin();
    byte[] reused = "slow".getBytes(UTF_8);
    TABLE.send(slow, Outgoing.to("t", reused));
    Arrays.fill(reused, (byte) 0);
    Savepoint savepoint = slow.setSavepoint();
    TABLE.send(slow, keyed("0", "undone"));
    String id = database.send(keyed("é😀", "fast").tag("eur").property("note", "ü"));
    relay.run(100);
    assertThat(relay.machine.problem()).isNull();
    assertThat(brokers.bodies()).containsExactly("fast");
    assertThat(PropertyCodec.all(brokers.messages().get(0).properties()))
        .isEqualTo(Map.of("UNIQ_KEY", id, "TAGS", "eur", "__SHARDINGKEY", "é😀", "note", "ü"));

    slow.rollback(savepoint);
    slow.commit();
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("fast", "slow");
    assertDrained();
  }

  @Test
  void aFormerHolderCannotChangeRows() throws Exception {
    database.send(keyed("0", "row"));
    try (RelayConnection connection = new RelayConnection(database.pool(Callable::call))) {
      RelayLease former = new RelayLease(connection, TABLE, -1, relay.context);
      assertThat(former.read(() -> true) && former.tryAcquire()).isTrue();
      RowStore store = new RowStore(connection, TABLE);
      List<OutboxRow> rows = store.read(RowStates.NEW, 0, 1);
      brokers.down.add("a");
      relay.run(4_000);
      assertThatThrownBy(() -> store.move(rows, RowStates.NEW, "broker:b", null, former))
          .hasMessageContaining("taken the lease");
      assertThatThrownBy(() -> store.discard(rows, former)).hasMessageContaining("taken the lease");
      assertThatThrownBy(() -> former.setSoleBroker("b")).hasMessageContaining("taken the lease");
      assertThat(former.renew()).isFalse();
    }
    assertThat(database.column("select state from escrow_outbox")).containsExactly("new");
  }

  /** Too slow for the tests that every build runs. */
  void assertThatALargeBacklogStarvesNoOtherKey() throws Exception {
    brokers.refusedBodies.add("waits");
    database.send(keyed("0", "waits"));
    database.doubleRows(17);
    database.send(keyed("1", "passes"));
    TABLE.send(database.begin(), keyed("2", "uncommitted"));
    relay.run(100);
    assertThat(brokers.bodies()).containsExactly("passes");
    brokers.refusedBodies.clear();
    assertThat(relay.admin.resolve(null, RowStates.RESEND)).isOne();
    relay.run(1_100);
    assertThat(brokers.messages().size()).isEqualTo((1 << 17) + 1);
    assertDrained();
  }

  @Test
  void carriesEmptyAndLargeBodies() throws Exception {
    List<String> bodies = List.of("", "a".repeat(9_000), "b".repeat(4 << 20), "c");
    for (String body : bodies) {
      database.send(keyed("0", body));
    }
    relay.run(200);
    assertDrained();
    assertThat(brokers.bodies().equals(bodies)).isTrue();
  }

  @Test
  void takesOverWithinFiveSecondsAndDeletesTheLastBatch() throws Exception {
    relay.run(100);
    database.send(keyed("0", "first"));
    relay.step(1_000);
    assertThat(brokers.bodies()).containsExactly("first");
    database.send(keyed("0", "second"));

    SteppedRelay next = new SteppedRelay(database, brokers);
    next.run(2_000);
    assertThat(next.machine.isLeader()).isFalse();
    next.run(2_000);
    assertThat(brokers.bodies()).containsExactly("first", "second");

    database.send(keyed("0", "third"));
    relay.machine.wake();
    relay.run(500);
    assertThat(relay.machine.isLeader()).isFalse();
    assertThat(brokers.bodies()).hasSize(2);
    relay.machine.wake();
    next.settle();
    assertThat(brokers.bodies()).containsExactly("first", "second", "third");
    assertDrained();
  }

  @Test
  void aBrokersOutageDelaysOnlyItsRowsEvenAfterATakeover() throws Exception {
    brokers.names = List.of("a", "b");
    relay.run(100);
    database.send(keyed("1", "waits"));
    database.doubleRows(10);
    relay.step(1_000);
    assertThat(relay.machine.problem()).isNull();
    assertThat(brokers.bodiesAt("b")).hasSize(RowStore.MAX_PAGE_ROWS);
    brokers.down.add("b");
    database.send(keyed("0", "passes"));

    relay = new SteppedRelay(database, brokers);
    relay.run(4_000);
    assertThat(brokers.bodiesAt("a")).containsExactly("passes");
    brokers.names = List.of("a");
    relay.run(2_000);
    assertThat(relay.machine.problem()).startsWith("broker b: down").contains("renamed or removed");
    assertThat(brokers.lastReport.waitingRows()).isGreaterThanOrEqualTo(RowStore.MAX_PAGE_ROWS);

    brokers.down.clear();
    relay.run(1_000);
    assertThat(brokers.bodies()).hasSize(1_025);
    assertDrained();
  }

  @Test
  void keepsRejectedRowsAndBlocksOnlyTheirKeys() throws Exception {
    brokers.refusedBodies.addAll(List.of("0b", "1a"));
    database.send(keyed("0", "0a"));
    String resent = database.send(keyed("0", "0b"));
    String discarded = database.send(keyed("1", "1a"));
    database.send(keyed("0", "0c"));
    database.send(keyed("1", "1b"));
    database.send(keyed("2", "2a"));
    relay.run(200);
    assertThat(relay.machine.problem()).isNull();
    assertThat(brokers.bodies()).containsExactly("0a", "2a");
    assertThat(relay.admin.rejected(1))
        .singleElement()
        .extracting("messageId", "topic", "orderingKey", "reason")
        .containsExactly(resent, "t", "0", "illegal body");
    assertThat(relay.admin.count())
        .extracting("waitingRows", "rejectedRows", "blockedRows")
        .containsExactly(2L, 2L, 2L);
    assertThat(relay.admin.count().oldestAge()).isPositive();

    brokers.refusedBodies.clear();
    assertThat(relay.admin.resolve("unknown", RowStates.DISCARD)).isZero();
    assertThat(relay.admin.resolve(discarded, RowStates.DISCARD)).isOne();
    assertThat(relay.admin.resolve(null, RowStates.RESEND)).isOne();
    database.send(keyed("0", "0d"));
    relay.machine.wake();
    relay.run(1_000);
    assertDrained();
    assertThat(brokers.bodies()).containsExactly("0a", "2a", "0b", "0c", "1b", "0d");
  }

  @Test
  void resendsRejectedRowsInOrderOnceTheirTopicOrPermissionExists() throws Exception {
    brokers.names = List.of("a", "b");
    brokers.missingTopics.add("t");
    brokers.deniedTopics.add("denied");
    brokers.refusedBodies.add("illegal");
    database.send(Outgoing.to("denied", "illegal"));
    for (String number : List.of("1", "2")) {
      database.send(keyed("0", "created " + number));
      database.send(Outgoing.to("denied", "granted " + number).orderedBy("1"));
    }
    relay.run(200);
    brokers.refusedBodies.clear();
    assertThat(relay.machine.retryRejected().get()).isZero();

    brokers.missingTopics.clear();
    database.send(keyed("0", "created 3"));
    relay.run(7_000);
    assertThat(brokers.bodies()).containsExactly("created 1", "created 2", "created 3");
    brokers.deniedTopics.clear();
    relay.run(12_000);
    assertThat(brokers.bodiesAt("b")).containsExactly("granted 1", "granted 2");
    assertThat(relay.admin.rejected(9)).extracting("reason").containsExactly("illegal body");
    assertThat(relay.admin.countUpTo(Long.MAX_VALUE)).isEqualTo(relay.admin.count());
  }

  @Test
  void rowsThatAnEarlierReleaseHasRejectedWaitForAnOperator() throws Exception {
    brokers.missingTopics.add("t");
    String unwanted = database.send(keyed("0", "unwanted"));
    database.send(Outgoing.to("other", "passes"));
    relay.run(200);
    // 1.0.0 has written only the rows of the lease and of the brokers.
    database.execute(
        "delete from escrow_outbox_relay where name <> 'lease' and name not like 'broker:%'");

    relay = new SteppedRelay(database, brokers);
    database.send(keyed("1", "wanted"));
    relay.run(4_000);
    relay = new SteppedRelay(database, brokers);
    relay.run(4_000);
    assertThat(relay.admin.count().rejectedRows()).isEqualTo(2);
    brokers.missingTopics.clear();
    assertThat(relay.machine.retryRejected().get()).isOne();
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("passes", "wanted");
    assertThat(relay.admin.rejected(9).get(0).reason())
        .startsWith("waits for an operator: topic t does not exist");

    assertThat(relay.admin.resolve(unwanted, RowStates.RESEND)).isOne();
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("passes", "wanted", "unwanted");
  }

  @Test
  void topicsAndIdsThatDifferInLetterCaseStayApart() throws Exception {
    brokers.missingTopics.addAll(List.of("Pay", "pay"));
    database.send(Outgoing.to("Pay", "upper"));
    database.send(Outgoing.to("pay", "lower"));
    relay.run(200);
    database.execute("update escrow_outbox set message_id = concat('id-', topic)");

    assertThat(relay.admin.withStore(RowStore::retriableTopics))
        .containsExactlyInAnyOrder("Pay", "pay");
    assertThat(relay.admin.resolve("id-PAY", RowStates.DISCARD)).isZero();
    brokers.missingTopics.remove("pay");
    assertThat(relay.machine.retryRejected().get()).isOne();

    database.execute("update escrow_outbox set state = 'broker:a', reason = null");
    assertThat(relay.admin.<List<?>>withStore(store -> store.layouts("broker:a", 0)))
        .extracting("topic")
        .containsExactlyInAnyOrder("Pay", "pay");
    database.execute("update escrow_outbox set state = concat('topic:', topic)");
    assertThat(relay.admin.withStore(store -> store.firstIds(RowStates.DEFERRED)).keySet())
        .containsExactlyInAnyOrder("Pay", "pay");
    assertThat(relay.admin.<List<?>>withStore(store -> store.read("topic:pay", 0, 9)))
        .extracting("topic")
        .containsExactly("pay");
  }

  /** Too slow to repeat on every database in every build. */
  void assertThatALongReleaseKeepsTheOrderAndLetsOtherRowsPass() throws Exception {
    List<String> bodies = IntStream.range(0, 2_200).mapToObj(Integer::toString).toList();
    brokers.refusedBodies.addAll(List.of("discarded", "1500"));
    String discarded = database.send(keyed("0", "discarded"));
    try (Connection sender = database.connect()) {
      for (String body : bodies) {
        TABLE.send(sender, keyed("0", body));
      }
    }
    relay.run(100);
    assertThat(relay.admin.resolve(discarded, RowStates.DISCARD)).isOne();
    database.send(keyed("0", "last"));
    database.send(Outgoing.to("other", "passes"));

    relay.step(1_000);
    for (int step = 0; step < 50 && !brokers.bodies().contains("passes"); step++) {
      relay.step(0);
    }
    assertThat(brokers.bodies().indexOf("passes")).isBetween(0, RowStore.MAX_PAGE_ROWS);

    relay = new SteppedRelay(database, brokers);
    relay.run(5_000);
    assertThat(brokers.bodies()).last().isEqualTo("1499");
    brokers.refusedBodies.clear();
    assertThat(relay.admin.resolve(null, RowStates.RESEND)).isOne();
    relay.run(2_000);
    assertThat(brokers.bodies().stream().filter(body -> !body.equals("passes")).toList())
        .isEqualTo(Stream.concat(bodies.stream(), Stream.of("last")).toList());
    assertDrained();
  }

  @Test
  void anUnavailableTopicDelaysOnlyItsRows() throws Exception {
    brokers.unavailableTopics.add("t");
    database.send(keyed("0", "first"));
    database.send(keyed("0", "second"));
    database.send(Outgoing.to("other", "passes"));
    relay.run(1_000);
    assertThat(relay.machine.problem()).isEqualTo("messages to t wait: no route");
    brokers.unavailableTopics.clear();
    database.send(keyed("0", "third"));
    relay.machine.wake();
    relay.run(1_000);
    assertThat(brokers.bodies()).containsExactly("passes", "first", "second", "third");
    assertDrained();
  }

  @Test
  void worksWithAnyPoolSettingsAndRestoresThem() throws Exception {
    Connection pooled =
        TestDatabase.intercept(Connection.class, database.begin(), "close", call -> null);
    relay =
        new SteppedRelay(
            TestDatabase.intercept(DataSource.class, this, "getConnection", call -> pooled),
            TABLE,
            brokers);
    for (int level :
        List.of(
            Connection.TRANSACTION_READ_UNCOMMITTED,
            Connection.TRANSACTION_REPEATABLE_READ,
            Connection.TRANSACTION_SERIALIZABLE)) {
      pooled.setTransactionIsolation(level);
      database.send(keyed("0", "committed"));
      TABLE.send(database.begin(), keyed("1" + level, "uncommitted"));
      database.send(keyed("0", "committed"));
      relay.run(1_000);
      assertThat(pooled.getAutoCommit()).isFalse();
      assertThat(pooled.getTransactionIsolation()).isEqualTo(level);
    }
    assertThat(relay.context.failures()).hasValue(0);
    assertThat(brokers.bodies()).hasSize(6).containsOnly("committed");
    assertThat(database.column("select id from escrow_outbox")).isEmpty();
  }

  @Test
  void tellsTheTablesOfTenantsApart() throws Exception {
    String schema = "tenant" + UUID.randomUUID().toString().replace("-", "");
    Connection connection = database.connect();
    DatabaseVendor vendor = DatabaseVendor.of(connection);
    database.execute("create schema " + schema);
    database.createTables(TableSchema.of(schema), vendor);
    String home = TABLE.location(connection);
    assertThat(home).doesNotContain("user=");
    assertThat(
            TABLE
                .sendIfServed(connection, keyed("0", "home"), home::equals)
                .map(OutboxReceipt::location))
        .contains(home);
    assertThat(
            TABLE.inSchema(schema).sendIfServed(connection, keyed("0", "unserved"), home::equals))
        .isEmpty();
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          (vendor == DatabaseVendor.POSTGRESQL ? "set search_path = " : "use ") + schema);
    }
    assertThat(TABLE.sendIfServed(connection, keyed("0", "unserved"), home::equals)).isEmpty();
    assertThat(
            TABLE
                .sendIfServed(connection, keyed("0", "tenant"), any -> true)
                .map(OutboxReceipt::location))
        .contains(TABLE.location(connection));

    brokers.names = List.of("a", "b");
    relay = new SteppedRelay(database.pool(Callable::call), TABLE.inSchema(schema), brokers);
    relay.run(100);
    assertDrained();
    assertThat(brokers.bodies()).containsExactly("tenant");
  }

  @Test
  void releasesTheRowsBehindARejectedRowThatWasDeletedWithSql() throws Exception {
    brokers.refusedBodies.add("illegal");
    database.send(keyed("0", "illegal"));
    database.send(keyed("0", "blocked"));
    relay.run(200);
    database.execute("delete from escrow_outbox where state like 'rejected:%'");
    database.send(keyed("0", "later"));
    relay.run(2_000);
    assertThat(brokers.bodies()).containsExactly("blocked", "later");
    assertDrained();
  }
}
