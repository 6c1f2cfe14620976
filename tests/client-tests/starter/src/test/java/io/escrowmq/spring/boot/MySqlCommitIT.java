package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.spring.TestServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;

/** A caught error prevents the commit if and only if it has rolled back. */
@ExtendWith(TestServer.class)
final class MySqlCommitIT {

  @Test
  @Tag("mariadb")
  void onMariaDb(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start();
        CommitApplication app =
            new CommitApplication(running, "commit_mariadb", database.url("commit_point"))) {
      catchErrors(app);
    }
  }

  @Test
  @Tag("mysql")
  void onMySql(TestServer.Running running) {
    try (DevMySql database = DevMySql.start()) {
      database.execute("create database commit_point");
      try (CommitApplication app =
          new CommitApplication(running, "commit_mysql", database.adminUrl("commit_point"))) {
        catchErrors(app);
      }
    }
  }

  /** Connector/J catches the deadlock of a statement that the server prepares, and continues. */
  @Test
  @Tag("mariadb")
  void aRollbackThatTheDriverHidesPreventsTheCommit(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start();
        CommitApplication app =
            new CommitApplication(
                running,
                "commit_hidden",
                forConnectorJ(database.url("hidden")) + "&useServerPrepStmts=true")) {
      app.sql.batchUpdate(
          "create table a (id int)",
          "create table a_new like a",
          "create table booking_new like booking");
      List<CompletableFuture<?>> rotation = new ArrayList<>();

      assertThatThrownBy(() ->
              app.inTransaction(() -> {
                app.book(1);
                rotation.add(
                    CompletableFuture.runAsync(() ->
                        app.sql.execute(
                            "rename table a to a_old, a_new to a, booking to booking_old, booking_new to booking")));
                await()
                    .until(() ->
                        !app.sql
                            .queryForList(
                                "select id from information_schema.processlist where state like '%metadata lock'")
                            .isEmpty());
                app.sql.update("insert into a values (?)", 1);
                app.send("without its booking");
              }))
          .hasMessageContaining("the database has already ended it");

      rotation.getFirst().join();
      assertThat(app.received()).isEmpty();
    }
  }

  /** Connector/J reports this error with the SQLSTATE of a deadlock. */
  @Test
  @Tag("mariadb")
  void aCaughtLockTimeoutDoesNotPreventTheCommit(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start();
        CommitApplication app =
            new CommitApplication(
                running, "commit_timeout", forConnectorJ(database.url("timeout")))) {
      app.sql.execute("create table account as select 1 id, 0 cents");

      app.inTransaction(() -> {
        app.book(1);
        catchLockTimeout(app);
        app.send("survives");
      });

      assertThat(app.received()).containsExactly("survives");
      assertThat(app.bookings()).containsExactly(1);
    }
  }

  /** Snapshot isolation, MariaDB's default since 11.6, refuses to lock a recently changed row. */
  @Test
  @Tag("mariadb")
  void commitsWithOneKeyWaitOnlyForARowThatWasWrittenEarly(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start();
        CommitApplication app =
            new CommitApplication(running, "commit_keys", database.url("one_key"))) {
      app.inTransaction(() -> {
        app.sql.execute("set innodb_snapshot_isolation = on");
        app.bookings();
        app.inTransaction(() -> app.send("overtakes"));
        app.send("overtaken");
      });
      app.sql.execute("set innodb_snapshot_isolation = off");
      List<CompletableFuture<?>> other = new ArrayList<>();
      app.inTransaction(() -> {
        app.send("written early");
        app.sql.execute("savepoint own");
        other.add(CompletableFuture.runAsync(() -> app.inTransaction(() -> app.send("waits"))));
        String waits =
            "select variable_value from information_schema.global_status where variable_name = 'innodb_row_lock_current_waits'";
        await().until(() -> app.sql.queryForObject(waits, Long.class) > 0);
        assertThat(other.getFirst()).isNotDone();
      });
      other.getFirst().join();

      assertThat(app.received())
          .containsExactlyInAnyOrder("overtakes", "overtaken", "written early", "waits");
    }
  }

  static String forConnectorJ(String url) {
    return url.replace("jdbc:mariadb:", "jdbc:mysql:")
        .replace("sslMode=disable", "sslMode=DISABLED");
  }

  private static void catchErrors(CommitApplication app) {
    app.sql.execute("create table account (id int primary key, cents int)");
    IntStream.range(0, 50).forEach(id -> app.sql.update("insert into account values (?, 0)", id));

    app.inTransaction(() -> {
      app.book(1);
      assertThatThrownBy(() -> app.book(1)).isInstanceOf(DuplicateKeyException.class);
      catchLockTimeout(app);
      app.sql.execute("do last_insert_id(5000)");
      app.send("survives");
      assertThat(app.sql.queryForObject("select last_insert_id()", Long.class)).isEqualTo(5000);
    });
    assertThatThrownBy(() ->
            app.inTransaction(() -> {
              app.book(2);
              catchDeadlock(app);
              app.send("without its booking");
            }))
        .hasMessageContaining("the database has already ended it");
    assertThat(app.received()).containsExactly("survives");

    app.onMessage(_ -> {
      app.book(3);
      assertThatThrownBy(() -> app.sql.execute("truncate account"))
          .hasMessageContaining("must not commit");
      if (app.failures.isEmpty()) {
        catchDeadlock(app);
      }
    });
    app.inTransaction(() -> app.send("retried"));
    assertThat(app.received()).containsExactlyInAnyOrder("survives", "retried");
    assertThat(app.failures).singleElement().asString().contains("was rolled back");
    assertThat(app.bookings()).containsExactly(1, 3);
  }

  private static void catchLockTimeout(CommitApplication app) {
    CompletableFuture<Boolean> tried = new CompletableFuture<>();
    CompletableFuture<?> other = lockMany(app, tried::join);
    assertThatThrownBy(
            () -> app.sql.queryForList("select id from account where id = 1 for update nowait"))
        .isInstanceOf(DataAccessException.class);
    tried.complete(true);
    other.join();
  }

  /** InnoDB rolls back the transaction that has changed fewer rows. */
  private static void catchDeadlock(CommitApplication app) {
    change(app, 0);
    CompletableFuture<?> other = lockMany(app, () -> change(app, 0));
    assertThatThrownBy(() -> change(app, 1)).hasMessageContaining("Deadlock");
    other.join();
  }

  /** Returns when another transaction has locked all accounts but the first. */
  private static CompletableFuture<?> lockMany(CommitApplication app, Runnable then) {
    CompletableFuture<Boolean> locked = new CompletableFuture<>();
    CompletableFuture<?> other =
        CompletableFuture.runAsync(
            () ->
                app.inTransaction(() -> {
                  IntStream.range(1, 50).forEach(id -> change(app, id));
                  locked.complete(true);
                  then.run();
                }),
            task -> new Thread(task).start());
    CompletableFuture.anyOf(locked, other).join();
    return other;
  }

  private static void change(CommitApplication app, int account) {
    app.sql.update("update account set cents = cents + 1 where id = ?", account);
  }
}
