package io.escrowmq.samples.plainjava;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.client.EscrowException;
import io.escrowmq.client.EscrowTransaction;
import io.escrowmq.client.EscrowTransactions;
import io.escrowmq.client.LocalOutcome;
import io.escrowmq.inbox.Inbox;
import io.escrowmq.journal.Journal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;
import org.h2.jdbcx.JdbcDataSource;

/**
 * Stores an order in a database, sends two messages in the same transaction, and receives them. The
 * messages become visible if and only if the order is stored, and the effects of each message
 * happen once.
 */
public final class PlainJava {

  private static final String GROUP = "plain-java";

  private final DataSource database;
  private final Journal journal = Journal.create();
  private final Inbox inbox = Inbox.create();

  PlainJava(DataSource database) {
    this.database = database;
  }

  /** The optional argument is the server's address. The default is that of {@code ./mq server}. */
  public static void main(String[] arguments) throws Exception {
    String server = arguments.length == 0 ? "127.0.0.1:9876" : arguments[0];
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:shop;DB_CLOSE_DELAY=-1");
    try (Connection connection = database.getConnection()) {
      run(connection, "create table orders (id varchar(36) primary key)");
      run(connection, "create table done (what varchar(80))");
      run(connection, Journal.ddl());
      run(connection, Inbox.ddl("H2"));
    }
    PlainJava shop = new PlainJava(database);
    try (EscrowTransactions transactions =
        EscrowTransactions.builder(GROUP, server).checkListener(shop::outcome).start()) {
      shop.place(transactions, UUID.randomUUID().toString());
      shop.receive(server, 2);
    }
  }

  /** Stores the order and sends its two messages atomically. */
  void place(EscrowTransactions transactions, String order) throws SQLException, EscrowException {
    EscrowTransaction transaction = transactions.open(order);
    try (Connection connection = database.getConnection()) {
      connection.setAutoCommit(false);
      try {
        run(connection, "insert into orders values (?)", order);
        transaction.send(new Message("invoices", order.getBytes(UTF_8)));
        transaction.send(new Message("parcels", order.getBytes(UTF_8)));
        journal.committing(connection, order);
      } catch (SQLException | EscrowException | RuntimeException e) {
        connection.rollback();
        transaction.rollback();
        throw e;
      }
      connection.commit();
    }
    // If the program dies before this, the server asks any other instance of it.
    transaction.commit();
  }

  /** Answers a check-back: whether the order was placed. A commit or rollback answer is final. */
  LocalOutcome outcome(String order) {
    try {
      return journal
          .hasCommitted(database, order)
          .map(committed -> committed ? LocalOutcome.COMMIT : LocalOutcome.ROLLBACK)
          .orElse(LocalOutcome.UNKNOWN);
    } catch (SQLException e) {
      throw new IllegalStateException("the server will ask again", e);
    }
  }

  /** Processes the given number of messages, then stops. */
  void receive(String server, int messages) throws MQClientException, InterruptedException {
    CountDownLatch expected = new CountDownLatch(messages);
    DefaultMQPushConsumer consumer = new DefaultMQPushConsumer(GROUP);
    consumer.setNamesrvAddr(server);
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("invoices", "*");
    consumer.subscribe("parcels", "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (received, context) -> {
              received.forEach(this::workOn);
              received.forEach(message -> expected.countDown());
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
    boolean complete = expected.await(1, TimeUnit.MINUTES);
    consumer.shutdown();
    if (!complete) {
      throw new IllegalStateException(expected.getCount() + " messages did not arrive");
    }
  }

  /**
   * Writes the message's row once, however often the message is delivered. If this method throws,
   * the message is redelivered.
   */
  private void workOn(MessageExt message) {
    String what = message.getTopic() + " " + new String(message.getBody(), UTF_8);
    try {
      inbox.once(
          database,
          GROUP,
          what,
          message.getBody(),
          connection -> run(connection, "insert into done values (?)", what));
      System.out.println(what);
    } catch (SQLException e) {
      throw new IllegalStateException("the message will be delivered again", e);
    }
  }

  private static void run(Connection connection, String sql, String... values) throws SQLException {
    try (PreparedStatement statement = connection.prepareStatement(sql)) {
      for (int i = 0; i < values.length; i++) {
        statement.setString(i + 1, values[i]);
      }
      statement.execute();
    }
  }
}
