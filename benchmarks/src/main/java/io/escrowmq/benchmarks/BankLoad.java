package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.engines.RawSqlDialect;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * A banking workload in a PostgreSQL schema. Each transfer updates two accounts, inserts a journal
 * row and optionally enqueues a message before the commit.
 */
final class BankLoad implements AutoCloseable {

  private static final int ACCOUNTS = 10_000;

  private final String url;
  private final byte[] body;
  private final List<TransferClient> transferClients = new ArrayList<>();

  /** The clients that are not executing a transfer. */
  private final BlockingQueue<TransferClient> idleClients = new LinkedBlockingQueue<>();

  BankLoad(String url, int clients, int bodyBytes) throws SQLException {
    this.url = url;
    this.body = new byte[bodyBytes];
    execute(
        "create table account (id int primary key, balance bigint not null) with (fillfactor = 70)");
    execute("insert into account select i, 1000 from generate_series(1, " + ACCOUNTS + ") i");
    execute(
        "create table journal (id bigint generated always as identity primary key, payer int not"
            + " null, payee int not null, amount bigint not null, at timestamptz not null default"
            + " now())");
    execute("vacuum analyze account");
    for (int i = 0; i < clients; i++) {
      transferClients.add(new TransferClient(DriverManager.getConnection(url), new Random(i)));
    }
    idleClients.addAll(transferClients);
  }

  /**
   * Measures transfers at the maximum rate, using all clients. {@code enqueue} is the SQL statement
   * that enqueues each transfer's message, or empty for no message.
   */
  LoadResult transfers(String enqueue, Duration length) throws Exception {
    LoadResult all =
        new ClientLoad(length)
            .measure(
                transferClients.size(),
                () -> {
                  TransferClient transferClient = idleClients.take();
                  transferClient.transfer(enqueue, body);
                  idleClients.add(transferClient);
                  return 1;
                });
    long bytes = enqueue.isEmpty() ? 0 : all.operations() * body.length;
    return new LoadResult(all.operations(), bytes, all.nanos(), all.latency());
  }

  /** Executes one transfer with the given message body. */
  void transfer(String enqueue, byte[] message) throws SQLException {
    transferClients.getFirst().transfer(enqueue, message);
  }

  void execute(String sql) throws SQLException {
    RawSqlDialect.execute(url, sql);
  }

  long count(String table) throws SQLException {
    return Long.parseLong(RawSqlDialect.queryFirstValue(url, "select count(*) from " + table));
  }

  @Override
  public void close() throws SQLException {
    for (TransferClient transferClient : transferClients) {
      transferClient.connection.close();
    }
  }

  /** A database client with its own connection. */
  private static final class TransferClient {
    private final Connection connection;
    private final Random random;
    private final PreparedStatement move;
    private final PreparedStatement insertJournalRow;

    /** The enqueue statements by SQL text, kept open like the other prepared statements. */
    private final Map<String, PreparedStatement> sends = new HashMap<>();

    private TransferClient(Connection connection, Random random) throws SQLException {
      this.connection = connection;
      this.random = random;
      connection.setAutoCommit(false);
      this.move =
          connection.prepareStatement("update account set balance = balance + ? where id = ?");
      this.insertJournalRow =
          connection.prepareStatement(
              "insert into journal (payer, payee, amount) values (?, ?, ?)");
    }

    private void transfer(String enqueue, byte[] message) throws SQLException {
      int a = 1 + random.nextInt(ACCOUNTS);
      int b = 1 + random.nextInt(ACCOUNTS);
      // Update the accounts in ID order so that transfers do not deadlock.
      move(Math.min(a, b), -1);
      move(Math.max(a, b), 1);
      insertJournalRow.setInt(1, a);
      insertJournalRow.setInt(2, b);
      insertJournalRow.setLong(3, 1);
      insertJournalRow.executeUpdate();
      if (!enqueue.isEmpty()) {
        PreparedStatement send = sends.get(enqueue);
        if (send == null) {
          send = connection.prepareStatement(enqueue);
          sends.put(enqueue, send);
        }
        send.setBytes(1, message);
        send.executeQuery().close();
      }
      connection.commit();
    }

    private void move(int account, long amount) throws SQLException {
      move.setLong(1, amount);
      move.setInt(2, account);
      move.executeUpdate();
    }
  }
}
