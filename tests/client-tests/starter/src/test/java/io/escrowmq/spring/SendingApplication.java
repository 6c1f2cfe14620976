package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Received;
import io.escrowmq.light.Wire;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.half.HalfMessagePath;
import io.escrowmq.spring.internal.messages.DeliveryTime;
import io.escrowmq.spring.internal.messages.MessageDraft;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** An application with its own producer group and topic, and a reader of that topic. */
final class SendingApplication implements AutoCloseable {

  private static final AtomicInteger NUMBERS = new AtomicInteger();

  final String name = "sending-" + NUMBERS.incrementAndGet();
  final List<Received> received = new CopyOnWriteArrayList<>();
  final ApplicationDatabase database;
  final TransactionTemplate transaction;
  final JdbcTemplate sql;
  final DefaultOutbox outbox;

  private final TestServer.Running running;
  private final EscrowClient reader;

  SendingApplication(
      TestServer.Running running, TransactionMode mode, ApplicationDatabase database) {
    this(running, mode, database, new DataSourceTransactionManager(database.access().source()));
  }

  SendingApplication(
      TestServer.Running running,
      TransactionMode mode,
      ApplicationDatabase database,
      PlatformTransactionManager manager) {
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + name + "\",\"queues\":1}");
    this.running = running;
    this.database = database;
    this.transaction = new TransactionTemplate(manager);
    this.sql = new JdbcTemplate(database.access().source());
    this.outbox =
        DefaultOutbox.create(
            ServerAddress.of(running.address()),
            OutboxSettings.defaults(name, mode, true),
            Optional.of(database));
    this.reader = EscrowClient.at(running.address()).start();
    reader.listen(Wire.inQueueOrder(Listening.to(name, name)), received::add);
  }

  static ApplicationDatabase withTables(ApplicationDatabase database) throws SQLException {
    database.createTables();
    return database;
  }

  OutgoingMessage to(String topic) {
    return EscrowBeans.template(outbox, new ByteArrayMessageConverter())
        .to(topic)
        .orderingKey("ann");
  }

  void send(String text) {
    to(name).send(text.getBytes(UTF_8));
  }

  /** Sends the draft that {@code deliverAfter} creates on a machine with a wrong clock. */
  void sendDelayed(String text, Duration delay, Duration clockError) {
    DeliveryTime time = new DeliveryTime(Instant.now().plus(clockError).plus(delay), delay);
    MessageDraft draft =
        new MessageDraft(
            name, UTF_8.encode(text), null, List.of(), "ann", time, null, Map.of(), null);
    outbox.sender().send(draft, false);
  }

  void commit(Runnable work) {
    transaction.executeWithoutResult(status -> work.run());
  }

  /** Sends a half message from another instance, which dies before its decision. */
  void crashAfter(boolean commit, String text) {
    try (SharedClient client = new SharedClient(ServerAddress.of(running.address()), name)) {
      HalfMessagePath dying = new HalfMessagePath(client, Drafts.settings(name), database);
      transaction.executeWithoutResult(status -> {
        Drafts.hold(
            dying,
            new MessageDraft(
                name, UTF_8.encode(text), null, List.of(), "ann", null, null, Map.of(), null));
        if (!commit) {
          status.setRollbackOnly();
        }
      });
    }
  }

  /** Returns whether the server has a transaction of this application in the given state. */
  boolean hasTransaction(String state) {
    return !running
        .server()
        .get("/api/v1/transactions?group=" + name + "&state=" + state)
        .contains("\"transactions\":[]");
  }

  List<String> texts() {
    return received.stream().map(Received::text).toList();
  }

  /** Sends a marker with the same ordering key, and returns the texts that arrive before it. */
  List<String> delivered() {
    commit(() -> send("end"));
    until(() -> texts().contains("end"));
    return texts().subList(0, texts().indexOf("end"));
  }

  static void until(BooleanSupplier condition) {
    await()
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofSeconds(60))
        .until(condition::getAsBoolean);
  }

  @Override
  public void close() {
    outbox.close();
    reader.close();
  }
}
