package io.escrowmq.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.mariadb.DevMariaDb;
import io.escrowmq.dev.mariadb.DevMySql;
import io.escrowmq.spring.TestServer;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.dao.DataAccessException;
import org.springframework.dao.DuplicateKeyException;

/** Without savepoints, a caught error prevents the commit if and only if it has rolled back. */
@ExtendWith(TestServer.class)
final class MySqlRoundTripsIT {

  @Test
  @Tag("mariadb")
  void onMariaDb(TestServer.Running running) {
    try (DevMariaDb database = DevMariaDb.start();
        RoundTripsApplication app =
            new RoundTripsApplication(running, "trips_mariadb", database.url("trips"))) {
      catchErrors(app);
    }
  }

  @Test
  @Tag("mysql")
  void onMySql(TestServer.Running running) {
    try (DevMySql database = DevMySql.start()) {
      database.execute("create database trips");
      try (RoundTripsApplication app =
          new RoundTripsApplication(running, "trips_mysql", database.adminUrl("trips"))) {
        catchErrors(app);
      }
    }
  }

  private static void catchErrors(RoundTripsApplication app) {
    app.sql.execute("create table account (id int primary key, cents int)");
    IntStream.range(0, 50).forEach(id -> app.sql.update("insert into account values (?, 0)", id));

    app.inTransaction(() -> {
      app.book(1);
      assertThatThrownBy(() -> app.book(1)).isInstanceOf(DuplicateKeyException.class);
      catchLockTimeout(app);
      app.send("survives");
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
      if (app.failures.isEmpty()) {
        catchDeadlock(app);
      }
    });
    app.inTransaction(() -> app.send("retried"));
    assertThat(app.received()).containsExactlyInAnyOrder("survives", "retried");
    assertThat(app.failures).singleElement().asString().contains("was rolled back");
    assertThat(app.bookings()).containsExactly(1, 3);
  }

  private static void catchLockTimeout(RoundTripsApplication app) {
    CompletableFuture<Boolean> tried = new CompletableFuture<>();
    CompletableFuture<?> other = lockMany(app, tried::join);
    assertThatThrownBy(
            () -> app.sql.queryForList("select id from account where id = 1 for update nowait"))
        .isInstanceOf(DataAccessException.class);
    tried.complete(true);
    other.join();
  }

  /** InnoDB rolls back the transaction that has changed fewer rows. */
  private static void catchDeadlock(RoundTripsApplication app) {
    change(app, 0);
    CompletableFuture<?> other = lockMany(app, () -> change(app, 0));
    assertThatThrownBy(() -> change(app, 1)).hasMessageContaining("Deadlock");
    other.join();
  }

  /** Returns when another transaction has locked all accounts but the first. */
  private static CompletableFuture<?> lockMany(RoundTripsApplication app, Runnable then) {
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

  private static void change(RoundTripsApplication app, int account) {
    app.sql.update("update account set cents = cents + 1 where id = ?", account);
  }
}
