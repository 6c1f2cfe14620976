package io.escrowmq.storage.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.inbox.Fence;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.journal.Journal;
import io.escrowmq.light.Outgoing;
import io.escrowmq.outbox.OutboxTable;
import io.escrowmq.outbox.RelayRun;
import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.internal.half.FirstHalfMessage;
import io.escrowmq.spring.setup.EscrowBeans;
import io.escrowmq.storage.jdbc.database.ConnectionPool;
import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.journal.JournalCheck;
import io.escrowmq.storage.jdbc.owners.ApplicationDatabase;
import io.escrowmq.storage.jdbc.owners.OwnerScripts;
import io.escrowmq.tables.ApplicationTable;
import io.escrowmq.tables.DatabaseVendor;
import io.escrowmq.tables.PooledConnections;
import io.escrowmq.tables.SessionProbe;
import io.escrowmq.tables.TableSchema;
import io.escrowmq.tables.internal.InboxOwnerRow;
import io.escrowmq.tables.internal.Sql;
import io.escrowmq.tables.internal.TableLocator;
import io.escrowmq.tables.internal.TableOwner;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;

/**
 * Nothing that the server or a library runs in an application's database changes the application's
 * session, or what the application reads. The application has one session, which is also its pool.
 * Behind a pooler, the server's connections get that session too.
 */
abstract class GuestConnectionContract {

  private static final byte[] BODY = {1};
  private static final Outgoing MESSAGE = Outgoing.to("transfers", "first");

  @TempDir Path directory;

  String directUrl;
  String sharedUrl;
  Connection session;
  private Connection neighbour;
  private DataSource pool;
  private boolean postgres;

  interface Guest {
    void run() throws Exception;
  }

  /** Returns the URL of an empty schema, whose transactions read from a snapshot by default. */
  abstract String newDatabase();

  /** Returns the URL that both the application and EscrowMQ use. */
  String share(String url) throws Exception {
    return url;
  }

  /** Returns the URL in the server's settings. */
  String serverUrl() {
    return sharedUrl;
  }

  @BeforeEach
  void connect() throws Exception {
    directUrl = newDatabase();
    sharedUrl = share(directUrl);
    neighbour = DriverManager.getConnection(directUrl);
    session = DriverManager.getConnection(sharedUrl);
    pool = new SingleConnectionDataSource(session, true);
    DatabaseVendor vendor = DatabaseVendor.of(neighbour);
    postgres = vendor == DatabaseVendor.POSTGRESQL;
    for (ApplicationTable table : ApplicationTable.values()) {
      for (String statement : TableSchema.DEFAULT.statements(vendor, table)) {
        execute(statement);
      }
    }
    execute("create table entry (cents bigint not null)");
    Sql.on(session)
        .update(postgres ? "set lock_timeout = 2000" : "set innodb_lock_wait_timeout = 2");
    if (!postgres) {
      Sql.on(session).update("do last_insert_id(4711)");
    }
  }

  @AfterEach
  void disconnect() throws SQLException {
    session.close();
    neighbour.close();
  }

  /** Commits a statement in another session. */
  final void execute(String sql) throws SQLException {
    Sql.on(neighbour).update(sql);
  }

  final List<String> column(String sql) throws SQLException {
    return Sql.on(neighbour).texts(sql);
  }

  Map<String, String> probe() throws SQLException {
    return SessionProbe.of(session);
  }

  final void assertLeavesSession(Guest guest) throws Exception {
    Map<String, String> before = probe();
    guest.run();
    assertThat(probe()).containsExactlyInAnyOrderEntriesOf(before);
    assertThat(session.getAutoCommit()).isTrue();
  }

  private void assertLeavesTransaction(String name, Guest guest) throws Exception {
    Map<String, String> before = probe();
    session.setAutoCommit(false);
    Map<String, String> begun = probe();
    guest.run();
    assertThat(withoutExceptions(probe()))
        .as(name)
        .containsExactlyInAnyOrderEntriesOf(withoutExceptions(begun));
    if (!postgres) {
      // PostgreSQL takes the snapshot at the first statement of any kind.
      execute("insert into entry values (1)");
      assertThat(Sql.on(session).texts("select count(*) from entry"))
          .as("the snapshot after %s", name)
          .isEqualTo(column("select count(*) from entry"));
    }
    session.commit();
    session.setAutoCommit(true);
    Map<String, String> after = probe();
    assertThat(after).as(name).containsExactlyInAnyOrderEntriesOf(before);
  }

  /**
   * The default for read-only transactions carries the {@code PostgresTransactionMark}, and applies
   * to no transaction before it reverts.
   */
  private Map<String, String> withoutExceptions(Map<String, String> state) {
    if (postgres) {

      state.remove("default_transaction_read_only");
    }
    return state;
  }

  @Test
  void theServersConnections() throws Exception {
    OutboxTable.create().send(neighbour, MESSAGE);
    execute("insert into escrow_tx (tx_id, state) values ('done', 'C')");
    assertLeavesSession(() -> {
      JdbcOptions options = JdbcOptions.of(Map.of("url", serverUrl()));
      try (ConnectionPool relay = ConnectionPool.ofApplication(options, "outbox", 3)) {
        assertThat(RelayRun.sendAll(relay.dataSource())).containsExactly("first");
      }
    });
    assertLeavesSession(() -> {
      try (JournalCheck check = journalCheck()) {
        assertThat(check.settle("done")).contains(JournalCheck.Verdict.COMMITTED);
        assertThat(check.settle("open")).contains(JournalCheck.Verdict.ROLLED_BACK);
      }
    });
    assertThat(column("select state from escrow_tx where tx_id = 'open'")).containsExactly("R");
    assertLeavesSession(() -> {
      ApplicationDatabase command =
          new ApplicationDatabase(serverUrl(), "", "", TableSchema.DEFAULT);
      List<Integer> _ =
          command.run(new OwnerScripts(TableSchema.DEFAULT).moveJournal("0123456789abcdef"));
      assertThat(command.owners()).containsEntry("journal", "0123456789abcdef");
    });
  }

  final JournalCheck journalCheck() {
    return new JournalCheck(
        new JournalCheck.JournalLocation(serverUrl(), null, null, "escrow_tx", "tx_id", "state"));
  }

  @Test
  void theLibrariesOnTheApplicationsPool() throws Exception {
    Journal journal = Journal.create();
    OutboxTable.create().send(neighbour, MESSAGE);
    assertLeavesSession(() -> EscrowBeans.createTables(new BusinessDatabase(pool)));
    assertLeavesSession(() -> assertThat(RelayRun.sendAll(pool)).containsExactly("first"));
    assertLeavesSession(() -> Inbox.create().once(pool, "bank", "1", BODY, _ -> {}));
    assertLeavesSession(() -> {
      assertThat(journal.hasCommitted(pool, "open")).contains(false);
      assertThat(journal.hasCommitted(pool, "open")).contains(false);
      journal.forget(pool, List.of("open"));
      assertThat(column("select tx_id from escrow_tx")).isEmpty();
    });
    assertLeavesSession(() ->
        PooledConnections.withAutoCommit(
            pool,
            connection -> {
              InboxOwnerRow row = InboxOwnerRow.read(TableSchema.DEFAULT, connection);
              return row.replace(
                  TableSchema.DEFAULT, connection, row.withOwner(TableOwner.parse("first@")));
            }));
  }

  @Test
  void theLibrariesInTheApplicationsTransaction() throws Exception {
    Inbox inbox = Inbox.create();
    Fence fence = Fence.create();
    OutboxTable outbox = OutboxTable.create();
    assertLeavesTransaction("a send", () -> outbox.send(session, MESSAGE));
    if (!postgres) { // PostgreSQL lists the key's lock
      assertLeavesTransaction(
          "an ordered send", () -> outbox.send(session, MESSAGE.orderedBy("k")));
    }
    assertThat(column("select count(*) from escrow_outbox")).containsExactly(postgres ? "1" : "2");
    for (String delivery : List.of("a message", "a duplicate")) {
      assertLeavesTransaction(delivery, () -> inbox.once(session, "bank", "1", BODY, _ -> {}));
      assertLeavesTransaction(
          delivery + " in a batch",
          () -> inbox.onceEach(session, "bank", Map.of("2", BODY, "3", BODY), (_, _) -> {}));
      assertLeavesTransaction(
          delivery + " for a step",
          () ->
              fence.apply(
                  session,
                  "a1",
                  fence.lock(session, "a1"),
                  1,
                  () -> new Fence.Row(Fence.State.DONE, "1")));
    }
    assertLeavesTransaction(
        "a journal row", () -> Journal.create().committing(session, "k", _ -> {}));
    assertLeavesTransaction(
        "the search for a table",
        () ->
            assertThat(new TableLocator(TableSchema.DEFAULT, "escrow_tx").exists(session))
                .isTrue());
    assertLeavesTransaction(
        "the first half message",
        () -> FirstHalfMessage.write(new DriverManagerDataSource(directUrl), session));
  }

  /** Filters such as Druid's refuse a block, and several statements in a request. */
  @Test
  void aSendIsOneRequestOnPostgresAndPlainStatementsOnMySql() throws Exception {
    List<String> prepared = new ArrayList<>();
    try (Connection target = DriverManager.getConnection(directUrl)) {
      InvocationHandler recorder =
          (_, method, arguments) -> {
            if (method.getName().equals("prepareStatement")) {
              prepared.add((String) arguments[0]);
            }
            return method.invoke(target, arguments);
          };
      Object filter =
          Proxy.newProxyInstance(
              getClass().getClassLoader(), new Class<?>[] {Connection.class}, recorder);
      OutboxTable.create().send((Connection) filter, MESSAGE.orderedBy("k"));
    }
    if (postgres) {
      assertThat(prepared).hasSize(1);
    } else {
      assertThat(prepared).hasSize(5).allMatch(it -> it.matches("(select|insert|delete) [^;]*"));
    }
  }

  @Test
  void cleanersAndRelaysWaitForNoRunningTransaction() throws Exception {
    for (int old = 1; old <= 6; old++) {
      execute(
          "insert into escrow_inbox values ('%s', '%s', %2$s, null)"
              .formatted(old <= 3 ? "bank" : "shop", old));
      execute("insert into escrow_step values ('%s', 'DONE', '1', %1$s)".formatted(old));
      execute("insert into escrow_tx (tx_id, state) values ('%s', 'C')".formatted(old));
      OutboxTable.create().send(neighbour, MESSAGE);
    }
    neighbour.setAutoCommit(false);
    Inbox.create().once(neighbour, "bank", "running", BODY, _ -> {});
    Fence.create().lock(neighbour, "running");
    Journal.create().committing(neighbour, "running");
    OutboxTable.create().send(neighbour, MESSAGE.orderedBy("k"));

    assertLeavesSession(() -> {
      assertThat(Inbox.create().clean(pool, "bank", Duration.ofDays(1))).isEqualTo(3);
      assertThat(Inbox.create().clean(pool, Duration.ofDays(1))).isEqualTo(3);
      assertThat(Fence.create().clean(pool, Duration.ofDays(1))).isEqualTo(6);
      Journal.create().forget(pool, List.of("1", "2", "3", "4", "5", "6"));
      assertThat(RelayRun.sendAll(pool)).hasSize(6);
    });
    assertThat(Sql.on(session).texts("select count(*) from escrow_outbox")).containsExactly("0");
  }
}
