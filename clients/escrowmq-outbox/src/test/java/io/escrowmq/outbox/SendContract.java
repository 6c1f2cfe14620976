package io.escrowmq.outbox;

import static io.escrowmq.outbox.OutboxContract.keyed;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.Outgoing;
import io.escrowmq.tables.internal.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A send keeps the commit order of its key, wherever it stands in the transaction. */
abstract class SendContract {
  static final OutboxTable TABLE = OutboxTable.create();

  final ExecutorService threads = Executors.newCachedThreadPool();
  TestDatabase database;

  abstract TestDatabase newDatabase() throws SQLException;

  @BeforeEach
  void open() throws SQLException {
    database = newDatabase();
  }

  @AfterEach
  void close() throws SQLException {
    threads.shutdownNow();
    database.close();
  }

  @Test
  void sendsBeforeTheUpdateLeaveInTheOrderOfTheCommits() throws Exception {
    database.execute("create table card (id int primary key, changes varchar(10000))");
    database.execute("insert into card values (1, '.')");
    Callable<Boolean> sender =
        () -> {
          Connection connection = database.begin();
          for (int i = 0; i < 25; i++) {
            String id = TABLE.send(connection, keyed("card", "changed"));
            Sql.on(connection)
                .update("update card set changes = concat(changes, ?) where id = 1", id);
            connection.commit();
          }
          return true;
        };
    for (Future<Boolean> done : threads.invokeAll(Collections.nCopies(4, sender))) {
      done.get();
    }

    List<String> sent = database.column("select message_id from escrow_outbox order by id");
    assertThat(sent).hasSize(100);
    assertThat(database.column("select changes from card"))
        .containsExactly("." + String.join("", sent));
  }

  @Test
  void onlyTheSameKeyWaitsForAnOpenTransaction() throws Exception {
    Connection open = database.begin();
    String first = TABLE.send(open, keyed("0", "first"));
    String second = TABLE.send(open, keyed("0", "second"));
    List<String> passed =
        List.of(
            database.send(keyed("1", "another key")),
            database.send(Outgoing.to("other", "another topic").orderedBy("0")),
            database.send(Outgoing.to("t", "no key")));
    Future<String> last = sendThatWaits(keyed("0", "with auto-commit"));
    open.commit();

    String lastId = last.get();
    assertThat(database.column("select message_id from escrow_outbox order by id"))
        .containsExactly(first, second, passed.get(0), passed.get(1), passed.get(2), lastId);
    assertThat(database.column("select id from escrow_outbox where id not between 1 and 100"))
        .isEmpty();
    assertThat(database.column("select name from escrow_outbox_relay")).isEmpty();
  }

  final Future<String> sendThatWaits(Outgoing message) {
    Future<String> send = threads.submit(() -> database.send(message));
    assertThatThrownBy(() -> send.get(300, TimeUnit.MILLISECONDS))
        .isInstanceOf(TimeoutException.class);
    return send;
  }

  /** Asserts that a query returns the id of the application's own insert after sends. */
  final void assertKeepsTheLastId(Connection connection, String query) throws SQLException {
    for (boolean autoCommit : List.of(false, true)) {
      connection.setAutoCommit(autoCommit);
      Sql.on(connection).update("insert into invoice (id) values (default)");
      TABLE.send(connection, keyed("0", "ordered"));
      TABLE.send(connection, Outgoing.to("t", "unordered"));
      assertThat(Sql.on(connection).texts(query))
          .isEqualTo(Sql.on(connection).texts("select max(id) from invoice"));
    }
  }
}
