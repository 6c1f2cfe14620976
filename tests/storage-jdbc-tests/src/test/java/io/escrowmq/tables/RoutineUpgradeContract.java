package io.escrowmq.tables;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.inbox.checkpoint.DerivedIds;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Released routines are upgraded in place, under a program that was written for them. */
public abstract class RoutineUpgradeContract {
  private static final int MISSING_PROCEDURE = 1305;
  private static final int LATEST_RELEASED = 2;

  private RoutineDatabase database;

  /** Returns the administrator's URL of an empty schema. */
  protected abstract String newSchema(Path name);

  @BeforeEach
  void createTables(@TempDir Path name) throws SQLException {
    database = RoutineDatabase.create(newSchema(name));
  }

  @Test
  void theApplicationsUserCanReadTheVersion() throws SQLException {
    assertThat(installedVersion(TableSchema.DEFAULT)).isEmpty();
    database.install();
    assertThat(installedVersion(TableSchema.DEFAULT)).hasValue(SqlRoutines.version());
    database.installReleased(1);
    assertThat(installedVersion(TableSchema.DEFAULT)).hasValue(1);

    TableSchema named = TableSchema.of(database.schema());
    database.execute(SqlRoutines.statements(database.vendor(), named));
    assertThat(installedVersion(named)).hasValue(SqlRoutines.version());
    assertThat(installedVersion(TableSchema.of("missing"))).isEmpty();
  }

  /** Otherwise, nothing would tell an operator to install the changed script. */
  @Test
  void aScriptThatDiffersFromTheLatestReleaseHasAHigherVersion() {
    boolean changed =
        !SqlRoutines.script(database.vendor(), TableSchema.DEFAULT)
            .equals(database.releasedScript(LATEST_RELEASED));

    assertThat(Integer.compare(SqlRoutines.version(), LATEST_RELEASED)).isEqualTo(changed ? 1 : 0);
  }

  private OptionalInt installedVersion(TableSchema schema) throws SQLException {
    try (SqlSession application = SqlSession.open(database.applicationUrl())) {
      return SqlRoutines.installedVersion(application.connection(), schema);
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {1, LATEST_RELEASED})
  void theProceduresThatMissedAMisreadResultAreDropped(int version) throws SQLException {
    installRunnableRelease(version);

    database.install();

    assertThat(
            database.query(
                "select routine_name from information_schema.routines where routine_schema = '%s'"
                    .formatted(database.schema())))
        .contains("escrow_inbox_finish")
        .doesNotContain("escrow_inbox_end", "escrow_step_end", "escrow_step_end_reserved");
  }

  @Test
  void anOpenTransactionContinuesWithItsIdsAndHashes() throws SQLException {
    installRunnableRelease(LATEST_RELEASED);
    String command = RoutineScenario.command(1, "do");
    try (SqlSession receiver = SqlSession.open(database.applicationUrl());
        SqlSession step = SqlSession.open(database.applicationUrl())) {
      // MySQL locks a procedure in the transaction that loads it, so the first round only loads
      // them.
      for (int round = 0; round < 2; round++) {
        receiver.rollback();
        step.rollback();
        receiver.call("escrow_inbox_begin_key", "g", "A", null);
        step.run("call escrow_step_begin(" + command + ")");
        send(receiver);
      }

      database.install();

      send(receiver);
      receiver.call("escrow_inbox_finish", true);
      receiver.commit();
      step.run("call escrow_step_finish(" + command + ", 'do', null)");
      step.commit();
    }
    assertThat(database.query("select message_id from escrow_outbox where topic = 't' order by id"))
        .containsExactly(DerivedIds.of("g", "", "A", "t", 0), DerivedIds.of("g", "", "A", "t", 1));
    assertThat(database.query("select distinct key_hash from escrow_outbox where topic = 't'"))
        .hasSize(1);
    assertThat(database.query("select state from escrow_step where step_id <> 'database-id'"))
        .containsExactly("DONE");
  }

  @Test
  void aLongTransactionCannotHoldUpTheOthersThroughTheUpgrade() throws SQLException {
    installRunnableRelease(1);
    try (SqlSession open = SqlSession.open(database.applicationUrl());
        SqlSession other = SqlSession.open(database.applicationUrl())) {
      send(open);
      if (database.vendor() == DatabaseVendor.MYSQL) {
        assertThatThrownBy(database::install).hasMessageContaining("Lock wait timeout");
      } else {
        database.install();
      }
      send(other);
      other.commit();
      open.commit();
    }
    database.install();

    assertThat(installedVersion(TableSchema.DEFAULT)).hasValue(SqlRoutines.version());
    assertThat(database.query("select count(*) from escrow_outbox")).containsExactly("2");
  }

  @Test
  void aRunningReceiverAppliesEachMessageOnce() throws Exception {
    installRunnableRelease(LATEST_RELEASED);
    AtomicInteger received = new AtomicInteger();
    AtomicBoolean stop = new AtomicBoolean();
    try (ExecutorService thread = Executors.newSingleThreadExecutor()) {
      Future<List<SQLException>> failures = thread.submit(() -> receive(received, stop));
      try {
        for (int round = 0; round < 3; round++) {
          int before = received.get();
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> received.get() > before || failures.isDone());
          database.install();
        }
      } finally {
        stop.set(true);
      }
      // Only MySQL has no statement that replaces a procedure.
      assertThat(failures.get())
          .allMatch(it ->
              database.vendor() == DatabaseVendor.MYSQL && it.getErrorCode() == MISSING_PROCEDURE);
    }
    List<String> keys = IntStream.range(0, received.get()).mapToObj(i -> "k" + i).toList();
    assertThat(database.query("select name from effect order by id")).isEqualTo(keys);
    assertThat(database.query("select message_id from escrow_outbox order by id"))
        .isEqualTo(keys.stream().map(key -> DerivedIds.of("g", "", key, "t", 0)).toList());
  }

  /** Receives each message twice, and repeats a delivery that fails. Returns the failures. */
  private List<SQLException> receive(AtomicInteger received, AtomicBoolean stop)
      throws SQLException {
    List<SQLException> failures = new ArrayList<>();
    try (SqlSession session = SqlSession.open(database.applicationUrl())) {
      for (int delivery = 0; !stop.get(); ) {
        String key = "k" + delivery / 2;
        try {
          boolean isNew = session.call("escrow_inbox_begin_key", "g", key, null).contains("1");
          if (isNew) {
            session.run("insert into effect (name) values (?)", key);
            send(session);
          }
          session.call("escrow_inbox_finish", isNew);
          session.commit();
          received.set(delivery++ / 2 + 1);
        } catch (SQLException e) {
          failures.add(e);
          session.rollback();
        }
      }
    }
    return failures;
  }

  /** MySQL itself revokes the privileges on a single procedure, unless it is told not to. */
  @Test
  void privilegesOnSingleRoutinesStay() throws SQLException {
    database.installReleased(1);
    String user = database.user();
    List<String> script = new ArrayList<>();
    if (database.isPostgres()) {
      script.add("revoke execute on all routines in schema " + database.schema() + " from public");
      script.add("grant execute on all routines in schema " + database.schema() + " to " + user);
    } else {
      script.add("revoke execute on * from " + user);
      database
          .query(
              "select routine_name from information_schema.routines where routine_schema = database()")
          .forEach(name -> script.add("grant execute on procedure " + name + " to " + user));
    }
    database.execute(script);
    List<String> granted = routinePrivileges();

    if (database.vendor() == DatabaseVendor.MYSQL) {
      database.execute("set global automatic_sp_privileges = off");
      try {
        database.install();
      } finally {
        database.execute("set global automatic_sp_privileges = default");
      }
    } else {
      database.install();
    }

    assertThat(routinePrivileges()).hasSizeGreaterThan(30).isEqualTo(granted);
  }

  /** Omits the procedures that the upgrade drops. */
  private List<String> routinePrivileges() throws SQLException {
    return database
        .query(
            database.isPostgres()
                ? "select specific_name from information_schema.routine_privileges where grantee = ? order by 1"
                : "select routine_name from mysql.procs_priv where user = ? order by 1",
            database.user())
        .stream()
        .filter(it -> !it.matches("escrow_(inbox|step)_end.*"))
        .toList();
  }

  /** The routines of 1.1.0 need MD5, which MySQL 9 has moved into a component. */
  private void installRunnableRelease(int version) throws SQLException {
    String server = database.query("select version()").getFirst();
    boolean lacksMd5 = database.vendor() == DatabaseVendor.MYSQL && !server.startsWith("8.");
    database.installReleased(lacksMd5 ? Math.max(version, 2) : version);
  }

  private static void send(SqlSession session) throws SQLException {
    session.call("escrow_send", "t", "x", "{\"orderingKey\":\"k\"}");
  }
}
