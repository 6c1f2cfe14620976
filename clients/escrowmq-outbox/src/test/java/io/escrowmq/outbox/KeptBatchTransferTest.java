package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Loss;
import io.escrowmq.light.internal.outbox.OutboxBrokers.LossKind;
import io.escrowmq.light.internal.outbox.OutboxBrokers.Message;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.internal.TableOwner;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that no change of a table's cluster deletes kept batches, or sends them needlessly. */
class KeptBatchTransferTest {
  private static final OutboxTable KEEPING = OutboxTable.create().keepingSent(Duration.ofHours(1));

  private final FakeBrokers production = cluster("first", "production:9876", "a", "b");
  private TestDatabase database;

  @BeforeEach
  void open() throws SQLException {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
    database.createSentTable();
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void aReplacementWithOtherBrokersReceivesTheMessagesWithTheirIdsBeforeNewRows() throws Exception {
    sendAndStop(production, "0-a", "1-a", "1-b", "0-b");
    commit("1-new");
    moveTo("second");
    FakeBrokers replacement = cluster("second", "replacement:9876", "c");
    replacement.down.add("c");
    SteppedRelay relay = run(KEEPING, replacement);
    replacement.down.clear();
    relay.run(5_000);

    assertThat(relay.machine.problem()).isNull();
    assertThat(replacement.bodies()).containsExactly("0-a", "1-a", "1-b", "0-b", "1-new");
    assertThat(replacement.messages())
        .map(Message::properties)
        .containsAll(production.messages().stream().map(Message::properties).toList());
    assertThat(replacement.losses)
        .extracting(Loss::kind, Loss::messages)
        .containsExactly(tuple(LossKind.BROKER_REPLAYED, 4L));
    assertThat(replacement.positionCount()).isOne();
  }

  @Test
  void noRowIsSentUntilEveryBrokerOfTheNewClusterHasAnswered() throws Exception {
    sendAndStop(production, "1-kept");
    commit("1-new");
    moveTo("second");
    FakeBrokers replacement = cluster("second", "replacement:9876", "c", "a", "b");
    replacement.down.add("b");
    SteppedRelay relay = run(KEEPING, replacement);
    assertThat(relay.machine.problem()).contains("must compare the kept batches");
    assertThat(replacement.bodies()).isEmpty();

    replacement.down.clear();
    relay.run(5_000);
    assertThat(replacement.bodies()).containsExactly("1-kept", "1-new");
  }

  @Test
  void aReplacementAtTheSameAddressNeedsNoCommandWhateverItsBrokers() throws Exception {
    sendAndStop(production, "0-a", "1-a");
    for (String id : List.of("c1", "c2", "d1")) {
      FakeBrokers replacement = cluster(id, "production:9876", id.substring(0, 1));
      SteppedRelay relay = run(KEEPING, replacement);
      assertThat(relay.machine.problem()).isNull();
      assertThat(replacement.bodies()).containsExactly("0-a", "1-a");
      relay.machine.resign();
    }
  }

  @Test
  void aStagingCopyWithAnotherBrokerNameReceivesNothingTwice() throws Exception {
    FakeBrokers copied = cluster("first", "production:9876", "a");
    sendAndStop(copied, "0-a", "0-b");
    copied.rename("staging");
    copied.cluster = "second";
    moveTo("second");
    sendAndStop(copied, "0-new");
    assertThat(copied.bodies()).containsExactly("0-a", "0-b", "0-new");
    assertThat(copied.losses).isEmpty();

    moveTo("third");
    FakeBrokers empty = cluster("third", "third:9876", "a");
    run(KEEPING, empty);
    assertThat(empty.bodies()).containsExactly("0-a", "0-b", "0-new");
  }

  @Test
  void aSurvivingBrokerWithHigherSequencesDoesNotAnswerForALostOne() throws Exception {
    sendAndStop(production, "1-a", "1-b", "1-c", "1-d");
    production.expireBatchRecords();
    sendAndStop(production, "0-lost");
    // The cluster's id comes from its first shard.
    production.names = List.of("c", "b");
    production.cluster = "second";
    SteppedRelay relay = run(KEEPING, production);

    assertThat(relay.machine.problem()).isNull();
    assertThat(production.bodiesAt("c")).containsExactly("0-lost");
    assertThat(production.bodiesAt("b")).containsExactly("1-a", "1-b", "1-c", "1-d");
    assertThat(production.losses)
        .extracting(Loss::kind, Loss::messages)
        .containsExactly(tuple(LossKind.BROKER_REPLAYED, 1L));
  }

  @Test
  void expiredBatchesAreReportedAsAPeriod() throws Exception {
    sendAndStop(production, "0-expired", "0-kept");
    database.execute("delete from escrow_outbox_sent where batch_number = 1");
    moveTo("second");
    FakeBrokers replacement = cluster("second", "replacement:9876", "a");
    run(KEEPING, replacement);
    assertThat(replacement.losses)
        .extracting(Loss::kind)
        .containsExactly(LossKind.BROKER_REPLAYED, LossKind.BROKER_NOT_KEPT);
  }

  @Test
  void aRelayWithoutTheSettingOffersTheBatchesOfAnEarlierRelease() throws Exception {
    sendAndStop(production, "0-a");
    database.execute("delete from escrow_outbox_relay where name = 'keep-sent'");
    moveTo("second");
    FakeBrokers replacement = cluster("second", "replacement:9876", "c");
    run(OutboxTable.create(), replacement);
    assertThat(replacement.bodies()).containsExactly("0-a");
  }

  @Test
  void aMoveToAWrongIdCanBeTakenBack() throws Exception {
    sendAndStop(production, "0-a");
    moveTo("wrong");
    moveTo("first");
    sendAndStop(production, "0-b");
    assertThat(production.bodies()).containsExactly("0-a", "0-b");
    assertThat(production.positionCount()).isEqualTo(2);
  }

  @Test
  void anotherInstanceCompletesATransferThatStopsAtAnyStatement() throws Exception {
    sendAndStop(production, "0-a", "1-a", "1-b");
    commit("1-new");
    moveTo("second");
    List<String> moved = database.column("script");
    AtomicInteger allowed = new AtomicInteger();
    for (int statements = 6; allowed.get() <= 0; statements++) {
      database.execute("drop all objects");
      for (String sql : moved) {
        database.execute(sql);
      }
      FakeBrokers replacement = cluster("second", "replacement:9876", "c");
      allowed.set(statements);
      new SteppedRelay(
              database.pool(call -> {
                if (allowed.getAndDecrement() <= 0) {
                  throw new SQLException("killed");
                }
                return call.call();
              }),
              KEEPING,
              replacement)
          .run(400);
      new SteppedRelay(database.pool(Callable::call), KEEPING, replacement).run(4_000);
      assertThat(replacement.bodies())
          .as("after %s statements", statements)
          .containsExactly("0-a", "1-a", "1-b", "1-new");
      assertThat(replacement.losses).extracting(Loss::kind).containsOnly(LossKind.BROKER_REPLAYED);
      assertThat(replacement.positionCount()).isOne();
    }
  }

  @Test
  void aTransferThatCannotBeginHidesTheFormerClusterFromEarlierReleases() throws Exception {
    sendAndStop(production, "0-a");
    FakeBrokers replacement = cluster("second", "production:9876", "a", "b");
    // Another database server makes the relay wait for the brokers' answers.
    database.execute(
        "update escrow_outbox_relay set sole_broker = 'other' where name = 'database'");
    replacement.sourceInUse = Optional.empty();
    SteppedRelay relay = run(KEEPING, replacement);

    // 1.1.0 deletes the kept batches if it finds a former cluster, and not its own address.
    assertThat(
            database.column(
                "select sole_broker from escrow_outbox_relay where name in ('owner', 'positions') and sole_broker is not null"))
        .containsExactly("second@");

    replacement.sourceInUse = Optional.of(false);
    relay.run(5_000);
    assertThat(replacement.bodies()).containsExactly("0-a");
  }

  @Test
  void aLocalServerOnAnotherPortReceivesTheBatchesOfAStoppedOne() throws Exception {
    // A bound socket reserves the port and refuses connections.
    try (Socket stopped = new Socket()) {
      stopped.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      sendAndStop(cluster("first", "127.0.0.1:" + stopped.getLocalPort(), "a"), "0-a");
      FakeBrokers next = cluster("second", "localhost:0", "a");
      run(KEEPING, next);
      assertThat(next.bodies()).containsExactly("0-a");
    }
  }

  @Test
  void theBatchesOfAnotherTestExpireWithoutBeingSent() throws Exception {
    String property = TableOwner.TEST_SERVER_PROPERTY + "test:2";
    System.setProperty(property, "true");
    try {
      sendAndStop(cluster("first", "test:2", "a"), "0-first");
      FakeBrokers second = cluster("second", "test:2", "a");
      SteppedRelay relay = run(KEEPING, second);
      assertThat(relay.machine.isLeader()).isTrue();
      assertThat(second.bodies()).isEmpty();
      assertThat(database.column("select batch_number from escrow_outbox_sent")).hasSize(1);
      relay.step(Duration.ofMinutes(61).toMillis());
      assertThat(database.column("select batch_number from escrow_outbox_sent")).isEmpty();
    } finally {
      System.clearProperty(property);
    }
  }

  /** Changes the rows as {@code ./mq table move} does, except that a free lease stays free. */
  private void moveTo(String cluster) throws SQLException {
    database.execute(
        "update escrow_outbox_relay set source_id = concat('moved:', sole_broker), sole_broker = null where name = 'positions' and sole_broker is not null");
    database.execute("delete from escrow_outbox_relay where name = 'database'");
    database.execute(
        "update escrow_outbox_relay set sole_broker = '" + cluster + "@' where name = 'owner'");
  }

  /** Sends each message in a batch of its own. */
  private void sendAndStop(FakeBrokers brokers, String... bodies) throws Exception {
    SteppedRelay relay = run(KEEPING, brokers);
    for (String body : bodies) {
      commit(body);
      relay.machine.wake();
      relay.run(100);
    }
    relay.machine.resign();
  }

  /** The first character of the body is the ordering key. */
  private void commit(String body) throws SQLException {
    database.send(OutboxContract.keyed(body.substring(0, 1), body));
  }

  private SteppedRelay run(OutboxTable table, FakeBrokers brokers) throws InterruptedException {
    SteppedRelay relay = new SteppedRelay(database.pool(Callable::call), table, brokers);
    relay.run(6_000);
    return relay;
  }

  private static FakeBrokers cluster(String id, String address, String... names) {
    FakeBrokers brokers = new FakeBrokers();
    brokers.cluster = id;
    brokers.login = new ClientLogin(List.of(address), "");
    brokers.names = List.of(names);
    return brokers;
  }
}
