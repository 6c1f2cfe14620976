package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/**
 * A typical hand-written outbox: a table and a thread that polls it, sends the rows with the
 * official client and deletes them. It is reasonably optimised and sends up to 500 rows per
 * request.
 */
final class HandWrittenOutbox implements AutoCloseable {

  private static final int MAX_BATCH_ROWS = 500;
  private static final long POLL_INTERVAL_NS = 5_000_000;

  /**
   * The poll interval after one second without a row, so that polling does not slow the rounds of
   * other variants.
   */
  private static final long IDLE_POLL_INTERVAL_NS = 100_000_000;

  private static final int EMPTY_POLLS_UNTIL_IDLE = 200;

  private final JdbcTemplate sql;
  private final TransactionTemplate transaction;
  private final DefaultMQProducer producer;
  private final Thread poller;
  private volatile boolean closed;
  private volatile @Nullable Exception failure;

  private record Row(long id, Message message) {}

  HandWrittenOutbox(JdbcTemplate sql, TransactionTemplate transaction, String nameServer)
      throws Exception {
    this.sql = sql;
    this.transaction = transaction;
    sql.execute(
        "create table outbox (id bigint generated always as identity primary key, topic text not"
            + " null, body bytea not null)");
    producer = OfficialProducers.started(new DefaultMQProducer("bench-outbox"), nameServer);
    poller = Thread.ofPlatform().name("outbox").start(this::poll);
  }

  /** Inserts a message in the application's transaction. */
  void add(String topic, byte[] body) {
    sql.update("insert into outbox (topic, body) values (?, ?)", topic, body);
  }

  /** Returns whether all messages have been sent. */
  boolean isEmpty() {
    Exception cause = failure;
    if (cause != null) {
      throw new IllegalStateException("the outbox poller failed", cause);
    }
    return Boolean.TRUE.equals(
        sql.queryForObject("select not exists (select 1 from outbox)", Boolean.class));
  }

  private void poll() {
    int emptyPolls = 0;
    try {
      while (!closed) {
        Integer sent = transaction.execute(status -> send());
        if (sent == null || sent == 0) {
          emptyPolls++;
          LockSupport.parkNanos(
              emptyPolls < EMPTY_POLLS_UNTIL_IDLE ? POLL_INTERVAL_NS : IDLE_POLL_INTERVAL_NS);
        } else {
          emptyPolls = 0;
        }
      }
    } catch (RuntimeException e) { // reported by the thread that waits for the messages
      failure = e;
    }
  }

  private int send() {
    List<Row> rows =
        sql.query(
            "select id, topic, body from outbox order by id limit " + MAX_BATCH_ROWS,
            (row, number) ->
                new Row(row.getLong(1), new Message(row.getString(2), row.getBytes(3))));
    if (rows.isEmpty()) {
      return 0;
    }
    try {
      producer.send(rows.stream().map(Row::message).toList());
    } catch (Exception e) { // the official client throws four unrelated exception types
      throw new IllegalStateException("failed to send the outbox rows", e);
    }
    List<Object[]> ids = new ArrayList<>();
    rows.forEach(row -> ids.add(new Object[] {row.id()}));
    sql.batchUpdate("delete from outbox where id = ?", ids);
    return rows.size();
  }

  @Override
  public void close() throws InterruptedException {
    closed = true;
    poller.join();
    producer.shutdown();
  }
}
