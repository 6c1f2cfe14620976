package io.escrowmq.outbox;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.ClientLogin;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.PropertyCodec;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.KeepSentRow;
import io.escrowmq.tables.internal.TableOwner;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests which cluster receives the rows of a table. */
class OutboxOwnershipTest {
  private static final String DISPOSABLE = "dedededede";

  private final FakeBrokers production = new FakeBrokers();
  private final OutboxTable table = OutboxTable.create();
  private TestDatabase database;

  @BeforeEach
  void open() throws SQLException {
    database = TestDatabase.h2("Regular", DatabaseVendor.H2);
  }

  @AfterEach
  void close() throws SQLException {
    database.close();
  }

  @Test
  void anotherClusterGetsNoRowUntilTheTableIsMoved() throws Exception {
    useAndStop(production);
    FakeBrokers laptop = cluster("second", "laptop:9876");
    database.send(message("payment"));
    database.execute("update escrow_outbox set created_at_ms = 1");
    SteppedRelay other = guarding(laptop);
    other.run(10_000);

    assertThat(other.machine.isLeader()).isFalse();
    assertThat(laptop.positionCount()).isZero();
    assertThatThrownBy(() -> send("refused"))
        .hasMessage(other.machine.problem())
        .hasMessageContainingAll(
            "belongs to the cluster first", "./mq table move outbox --to second");

    database.execute("update escrow_outbox set state = 'broker:gone'");
    database.execute("update escrow_outbox_relay set sole_broker = 'second@' where name = 'owner'");
    other.run(2_000);
    send("accepted");
    other.run(1_000);
    assertThat(laptop.bodies()).containsExactly("payment", "accepted");
  }

  @Test
  void paymentsCommitWhileNoBrokerAnswers() throws Exception {
    useAndStop(production);
    production.login = new ClientLogin(List.of("second-site:9876"), "");
    production.down.add("a");
    SteppedRelay relay = guarding(production);
    relay.run(3_000);
    send("payment");
    assertThat(relay.machine.isLeader()).isFalse();

    production.down.clear();
    relay.run(2_000);
    assertThat(production.bodies()).containsExactly("payment");
  }

  @Test
  void aNewStoreAtTheSameAddressTakesTheTable() throws Exception {
    useAndStop(production);
    FakeBrokers recreated = cluster("second", "production:9876");
    SteppedRelay relay = guarding(recreated);
    relay.run(5_000);
    send("after a restart");
    relay.run(1_000);
    recreated.cluster = "third";
    recreated.down.add("a");
    send("while running");
    relay.run(1_000);
    recreated.down.clear();
    relay.run(2_000);

    assertThat(recreated.bodies()).containsExactly("after a restart", "while running");
    assertThat(
            database
                .column("select sole_broker from escrow_outbox_relay where name = 'owner'")
                .get(0))
        .startsWith("third@");
  }

  @Test
  void anEqualAddressInAnotherNetworkTakesNothingFromARunningOwner() throws Exception {
    SteppedRelay service = new SteppedRelay(database, production);
    service.run(100);
    production.down.add("a");
    SteppedRelay other = guarding(cluster("second", "production:9876"));
    runBoth(service, other);
    service.machine.resign();
    other.run(10_000);

    assertThat(other.machine.isLeader()).isFalse();
    assertThatThrownBy(() -> send("refused")).hasMessageContaining("belongs to the cluster first");
  }

  @Test
  void aLocalServerReplacesAStoppedOneOnlyIfNoRowWaits() throws Exception {
    // A bound socket reserves the port and refuses connections.
    try (Socket stopped = new Socket()) {
      stopped.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
      useAndStop(cluster("first", "127.0.0.1:" + stopped.getLocalPort()));
      database.send(message("payment"));
      database.execute("update escrow_outbox set created_at_ms = 1");
      for (boolean empty : List.of(false, true)) {
        SteppedRelay next = new SteppedRelay(database, cluster("second", "localhost:0"));
        next.run(5_000);
        assertThat(next.machine.isLeader()).isEqualTo(empty);
        database.execute("delete from escrow_outbox");
      }
    }
  }

  @Test
  void anIdleTableWithoutRecoverySettingsFollowsItsApplication() throws Exception {
    useAndStop(production);
    FakeBrokers next = cluster("second", "next:9876");
    SteppedRelay relay = guarding(next);
    relay.run(5_000);
    send("payment");
    relay.run(1_000);

    assertThat(next.bodies()).containsExactly("payment");
  }

  @Test
  void anIdleTableStaysWithARunningRelay() throws Exception {
    SteppedRelay service = new SteppedRelay(database, production);
    service.run(100);
    runBoth(service, guarding(cluster("second", "laptop:9876")));

    assertThatThrownBy(() -> send("refused")).hasMessageContaining("belongs to the cluster first");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "keep-sent",
        "keep-sent of 1.1.0",
        "checkpoints",
        "an operator's move",
        "a server's relay"
      })
  void anIdleTableStaysWithItsClusterBecauseOf(String reason) throws Exception {
    FakeBrokers next = cluster("second", "next:9876");
    useAndStop(production);
    switch (reason) {
      case "keep-sent" -> useAndStop(keepingTable(), production);
      case "keep-sent of 1.1.0" -> {
        database.send(message("kept"));
        useAndStop(keepingTable(), production);
        database.execute("delete from escrow_outbox_relay where name = '" + KeepSentRow.NAME + "'");
      }
      case "checkpoints" -> claimInbox();
      case "a server's relay" -> next.inApplication = false;
      default ->
          database.execute(
              "update escrow_outbox_relay set sole_broker = 'first@' where name = 'owner'");
    }
    guarding(next).run(8_000);

    assertThat(next.bodies()).isEmpty();
    assertThatThrownBy(() -> send("refused")).hasMessageContaining("belongs to the cluster first");
  }

  @ParameterizedTest
  @ValueSource(strings = {"localhost:1", "localhost:2", "shared:9876"})
  void aDisposableClusterTakesTheWaitingRowsOfAnotherButNoKeptBatch(String address)
      throws Exception {
    OutboxTable keeping = keepingTable();
    FakeBrokers former = cluster(DISPOSABLE + "000001", "localhost:1");
    database.send(message("sent"));
    useAndStop(keeping, former);
    database.send(message("waiting"));
    database.execute("update escrow_outbox set created_at_ms = 1");
    FakeBrokers next = cluster(DISPOSABLE + "000002", address);
    new SteppedRelay(database.pool(Callable::call), keeping, next).run(8_000);

    assertThat(former.bodies()).containsExactly("sent");
    assertThat(next.bodies()).containsExactly("waiting");
    assertThat(next.losses).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"first, dedededede000001", "dedededede000001, second"})
  void noRowPassesBetweenTheKindsAtOneAddress(String owner, String successor) throws Exception {
    FakeBrokers brokers = cluster(owner, "localhost:1");
    SteppedRelay relay = guarding(brokers);
    relay.run(100);
    brokers.down.add("a");
    send("payment");
    relay.run(1_000);
    brokers.cluster = successor;
    brokers.down.clear();
    relay.run(10_000);

    assertThat(brokers.bodies()).isEmpty();
    assertThatThrownBy(() -> send("refused"))
        .hasMessageContaining("belongs to the cluster " + owner);
  }

  @ParameterizedTest
  @CsvSource({"production:9876, false", "localhost:1, true"})
  void anIdleTableFollowsToADisposableClusterOnlyFromThisHost(String address, boolean follows)
      throws Exception {
    useAndStop(cluster("first", address));
    SteppedRelay relay = guarding(cluster(DISPOSABLE + "000001", address));
    relay.run(8_000);

    assertThat(relay.machine.isLeader()).isEqualTo(follows);
  }

  @Test
  void rowsThatTheOwnerLeftAfterTheStartOfAnotherProcessStayWithIt() throws Exception {
    SteppedRelay service = new SteppedRelay(database, production);
    service.run(100);
    FakeBrokers staging = cluster("second", "staging:9876");
    staging.down.add("a");
    SteppedRelay other = guarding(staging);
    runBoth(service, other);
    service.machine.resign();
    database.send(message("payment"));
    staging.down.clear();
    other.run(10_000);
    service.run(5_000);

    assertThat(staging.bodies()).isEmpty();
    assertThat(production.bodies()).containsExactly("payment");
  }

  @Test
  void aDisposableClusterAtTheOwnersAddressChangesNothingBeforeItAnswers() throws Exception {
    useAndStop(production);
    String rows = "select concat(name, epoch, sole_broker) from escrow_outbox_relay order by name";
    List<String> before = database.column(rows);
    FakeBrokers laptop = cluster(DISPOSABLE + "000001", "production:9876");
    laptop.rename("dev");
    laptop.down.add("dev");
    SteppedRelay stray = new SteppedRelay(database.pool(Callable::call), keepingTable(), laptop);
    stray.run(2_000);
    laptop.down.clear();
    stray.run(8_000);
    List<String> after = database.column(rows);
    database.send(message("payment"));
    new SteppedRelay(database, production).run(8_000);

    assertThat(production.bodies()).containsExactly("payment");
    assertThat(after).isEqualTo(before);
  }

  @Test
  void aDisposableClusterAcceptsACopyOfADatabase() throws Exception {
    OutboxTable keeping = keepingTable();
    FakeBrokers shared = cluster(DISPOSABLE + "000001", "shared:9876");
    useAndStop(keeping, shared);
    database.execute(
        "update escrow_outbox_relay set sole_broker = 'other server' where name = 'database'");
    shared.sourceInUse = Optional.of(true);
    database.send(message("from the copy"));
    new SteppedRelay(database.pool(Callable::call), keeping, shared).run(3_000);

    assertThat(shared.bodies()).containsExactly("from the copy");
  }

  @Test
  void theTableFollowsTheTestContextThatSends() throws Exception {
    String property = TableOwner.TEST_SERVER_PROPERTY + "test:1";
    System.setProperty(property, "true");
    FakeBrokers second = cluster("second", "test:1");
    SteppedRelay cached = new SteppedRelay(database, cluster("first", "test:1"));
    SteppedRelay current = guarding(second);
    System.clearProperty(property);
    runBoth(cached, current);
    assertThat(cached.machine.isLeader()).isTrue();

    // The interrupt ends the send's wait, during which this thread could not run the relays.
    try (Connection connection = database.connect()) {
      Thread.currentThread().interrupt();
      table.guard().check(table, connection);
    } finally {
      assertThat(Thread.interrupted()).isTrue();
    }
    runBoth(cached, current);
    send("payment");
    runBoth(cached, current);

    assertThat(second.bodies()).containsExactly("payment");
  }

  @Test
  void aRenamedBrokerKeepsItsLastBatchAndItsRows() throws Exception {
    SteppedRelay relay = new SteppedRelay(database, production);
    relay.run(100);
    production.losesResponse = () -> true;
    database.send(message("in doubt"));
    relay.run(1_000);
    assertThat(production.bodies()).containsExactly("in doubt");
    production.losesResponse = () -> false;
    production.rename("a-0");
    database.send(message("waiting"));
    relay.run(3_000);

    assertThat(production.bodies()).containsExactly("in doubt", "waiting");
  }

  @Test
  void onlyTheRowsOfAnotherUserNameTheirSender() throws Exception {
    production.login = new ClientLogin(List.of("production:9876"), "bank");
    SteppedRelay holder = guarding(production);
    holder.run(100);
    send("own");
    FakeBrokers asShop = new FakeBrokers();
    asShop.login = new ClientLogin(List.of("production:9876"), "shop");
    OutboxTable shared = OutboxTable.create();
    SteppedRelay shop = new SteppedRelay(database.pool(Callable::call), shared, asShop);
    shop.machine.guardSends();
    shop.run(100);
    try (Connection connection = database.connect()) {
      shared.send(connection, message("other"));
    }
    holder.run(1_000);

    assertThat(production.messages())
        .map(it -> PropertyCodec.find(it.properties(), SendGuard.SENDER_PROPERTY).orElse(""))
        .containsExactly("", "shop");
  }

  @Test
  void aDatabaseOnAnotherServerSendsOnlyIfTheOriginalHasStopped() throws Exception {
    OutboxTable keeping = keepingTable();
    new SteppedRelay(database.pool(Callable::call), keeping, production).run(100);
    for (boolean alive : List.of(true, false)) {
      try (TestDatabase copy = TestDatabase.h2("Regular", DatabaseVendor.H2)) {
        copy.execute("drop all objects");
        for (String sql : database.column("script")) {
          copy.execute(sql);
        }
        copy.send(message(alive ? "staging" : "restored"));
        SteppedRelay relay = new SteppedRelay(copy.pool(Callable::call), keeping, production);
        production.sourceInUse = Optional.empty();
        relay.run(8_000);
        assertThat(production.bodies()).isEmpty();
        production.sourceInUse = Optional.of(alive);
        relay.run(3_000);
        production.sourceInUse = Optional.of(false);
        new SteppedRelay(copy.pool(Callable::call), keeping, production).run(8_000);
        assertThat(String.valueOf(relay.machine.problem()).contains("is a copy of"))
            .isEqualTo(alive);
        SteppedRelay corrected =
            new SteppedRelay(copy.pool(Callable::call), keeping, cluster("second", "staging:9876"));
        corrected.run(8_000);
        assertThat(corrected.machine.problem()).contains("--to second");
      }
    }
    assertThat(production.bodies()).containsExactly("restored");
  }

  private static void runBoth(SteppedRelay first, SteppedRelay second) throws InterruptedException {
    for (int round = 0; round < 8; round++) {
      first.run(1_000);
      second.run(1_000);
    }
  }

  private void useAndStop(FakeBrokers brokers) throws Exception {
    SteppedRelay relay = new SteppedRelay(database, brokers);
    relay.run(100);
    relay.machine.resign();
  }

  private void useAndStop(OutboxTable used, FakeBrokers brokers) throws Exception {
    SteppedRelay relay = new SteppedRelay(database.pool(Callable::call), used, brokers);
    relay.run(1_000);
    relay.machine.resign();
  }

  private OutboxTable keepingTable() throws SQLException {
    create(ApplicationTable.OUTBOX_SENT);
    return table.keepingSent(Duration.ofHours(1));
  }

  private void claimInbox() throws SQLException {
    create(ApplicationTable.INBOX_CHECKPOINT);
    try (Connection connection = database.connect()) {
      InboxOwnerRow row = InboxOwnerRow.read(TableSchema.DEFAULT, connection);
      assertThat(
              row.replace(
                  TableSchema.DEFAULT, connection, row.withOwner(TableOwner.parse("first@"))))
          .isTrue();
    }
  }

  private void create(ApplicationTable created) throws SQLException {
    for (String sql : TableSchema.DEFAULT.statements(DatabaseVendor.H2, created)) {
      database.execute(sql);
    }
  }

  private SteppedRelay guarding(FakeBrokers brokers) {
    SteppedRelay relay = new SteppedRelay(database.pool(Callable::call), table, brokers);
    relay.machine.guardSends();
    return relay;
  }

  private static FakeBrokers cluster(String id, String address) {
    FakeBrokers brokers = new FakeBrokers();
    brokers.cluster = id;
    brokers.login = new ClientLogin(List.of(address), "");
    return brokers;
  }

  private void send(String body) throws SQLException {
    try (Connection connection = database.connect()) {
      table.send(connection, message(body));
    }
  }

  private static Outgoing message(String body) {
    return OutboxContract.keyed("0", body);
  }
}
