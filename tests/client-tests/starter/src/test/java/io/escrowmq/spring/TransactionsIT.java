package io.escrowmq.spring;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.internal.client.SharedClient;
import io.escrowmq.spring.internal.database.ApplicationDatabase;
import io.escrowmq.spring.internal.half.HalfMessagePath;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.internal.transactions.WatchedTransactions;
import io.escrowmq.spring.setup.EscrowBeans;
import io.escrowmq.tables.internal.JournalTable;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.messaging.converter.SimpleMessageConverter;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests sends within transactions against a real server, with H2 as the application's database. */
@ExtendWith(TestServer.class)
@ParameterizedClass
@EnumSource(
    names = {"OUTBOX", "HALF"},
    value = TransactionMode.class)
class TransactionsIT {

  private static final AtomicInteger MARKS = new AtomicInteger();
  private static final Queue<String> RECEIVED = new ConcurrentLinkedQueue<>();

  private static ServerProcess server;
  private static DefaultMQPushConsumer consumer;

  private final JdbcDataSource source = new JdbcDataSource();
  private final DataSourceTransactionManager manager = new DataSourceTransactionManager();
  private final TransactionTemplate transaction = new TransactionTemplate(manager);
  @Parameter private TransactionMode configured;
  private ApplicationDatabase database;
  private DefaultOutbox outbox;
  private EscrowTemplate messages;

  @BeforeAll
  static void start(TestServer.Running running) throws Exception {
    server = running.server();
    server.request("POST", "/api/v1/topics", "{\"name\":\"events\",\"queues\":1}");
    consumer = new DefaultMQPushConsumer("readers");
    consumer.setNamesrvAddr(server.nameServer());
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("events", "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (all, context) -> {
              all.forEach(one -> RECEIVED.add(new String(one.getBody(), UTF_8)));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.setMqClientApiTimeout(TestServer.CALL_TIMEOUT_MS);
    consumer.setPollNameServerInterval(1_000);
    consumer.start();
  }

  @AfterAll
  static void stop() {
    consumer.shutdown();
  }

  @BeforeEach
  void connect() throws Exception {
    source.setUrl("jdbc:h2:mem:" + System.identityHashCode(this) + ";DB_CLOSE_DELAY=-1");
    manager.setDataSource(source);
    manager.setNestedTransactionAllowed(true);
    new WatchedTransactions().postProcessBeforeInitialization(manager, "manager");
    database = new ApplicationDatabase(source);
    database.createTables();
    database.createTables(); // the second time there is nothing to do

    RECEIVED.clear();
    outbox = outbox(configured);
    messages = EscrowBeans.template(outbox, new BytesOfText());
  }

  @AfterEach
  void disconnect() {
    outbox.close();
  }

  private DefaultOutbox outbox(TransactionMode mode) {
    return Drafts.direct(server.nameServer(), "shop", mode, database);
  }

  /** Converts strings to bytes without JSON. */
  private static final class BytesOfText extends SimpleMessageConverter {
    @Override
    public org.springframework.messaging.Message<?> toMessage(
        Object payload, org.springframework.messaging.MessageHeaders headers) {
      return new org.springframework.messaging.support.GenericMessage<>(
          payload.toString().getBytes(UTF_8));
    }
  }

  @Test
  void aMessageIsVisibleExactlyWhenItsTransactionCommits() {
    transaction.executeWithoutResult(status -> {
      messages.send("events", "committed 1");
      messages.to("events").keys("k").tag("t").orderingKey("o").send("committed 2");
    });
    transaction.executeWithoutResult(status -> {
      messages.send("events", "rolled back");
      status.setRollbackOnly();
    });

    assertArrives("committed 1");
    assertArrives("committed 2");
    assertNotReceived("rolled back");
  }

  @Test
  void connectingAheadLeavesNothingBehind() throws Exception {
    outbox.connect();

    assertThat(database.access().hasRow(JournalTable.NAME, JournalTable.IS_TRANSACTION)).isFalse();
    assertThat(server.get("/api/v1/topics")).contains("events").doesNotContain("rehearsal");
    assertThat(server.get("/api/v1/transactions")).startsWith("{").doesNotContain("rehearsal");
    transaction.executeWithoutResult(status -> messages.send("events", "after connecting"));
    assertArrives("after connecting");
  }

  @Test
  void outsideOfATransactionASendReturnsWhenItIsStored() {
    messages.send("events", "plain");
    messages.to("events").header("colour", "red").sendAsync("async").join();
    messages.to("events").deliverAfter(Duration.ofMillis(100)).send("later");

    assertArrives("plain");
    assertArrives("async");
    assertArrives("later");
  }

  @Test
  void whatWasSentAfterASavepointThatIsRolledBackDoesNotGoOut() {
    TransactionTemplate nested = new TransactionTemplate(manager);
    nested.setPropagationBehavior(TransactionDefinition.PROPAGATION_NESTED);
    transaction.executeWithoutResult(status -> {
      nested.executeWithoutResult(inner -> {
        messages.send("events", "nested first, dropped");
        inner.setRollbackOnly();
      });
      messages.send("events", "outer of nested");
      nested.executeWithoutResult(inner -> {
        messages.send("events", "nested, dropped");
        inner.setRollbackOnly();
      });
      nested.executeWithoutResult(inner -> messages.send("events", "nested, kept"));
    });

    assertArrives("outer of nested");
    assertArrives("nested, kept");
    assertNotReceived("dropped");
  }

  @Test
  void aNewTransactionWithinAnotherHasMessagesOfItsOwn() {
    TransactionTemplate own = new TransactionTemplate(manager);
    own.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    transaction.executeWithoutResult(status -> {
      messages.send("events", "outer, given up");
      own.executeWithoutResult(inner -> messages.send("events", "inner, committed"));
      status.setRollbackOnly();
    });

    assertArrives("inner, committed");
    assertNotReceived("given up");
  }

  @Test
  void aReadOnlyTransactionRefusesMessages() {
    transaction.setReadOnly(true);

    assertThatThrownBy(
            () -> transaction.executeWithoutResult(status -> messages.send("events", "read-only")))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("read-only");
  }

  @Test
  void whatACallbackAfterTheCommitSendsGoesOutToo() {
    transaction.executeWithoutResult(status ->
        TransactionSynchronizationManager.registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void afterCommit() {
                messages.send("events", "after the commit");
              }

              @Override
              public void afterCompletion(int outcome) {
                messages.send("events", "after the completion");
              }
            }));

    assertArrives("after the commit");
    assertArrives("after the completion");
  }

  /** The application dies after its commit, before it can tell the server. */
  @Test
  void anotherProcessAnswersForTheOneThatDied() throws Exception {
    SharedClient client = new SharedClient(ServerAddress.of(server.nameServer()), "shop");
    HalfMessagePath dying = new HalfMessagePath(client, Drafts.settings("shop"), database);
    transaction.executeWithoutResult(status -> Drafts.hold(dying, Drafts.of("left over")));
    transaction.executeWithoutResult(status -> {
      Drafts.hold(dying, Drafts.of("never happened"));
      status.setRollbackOnly();
    });
    client.close();

    outbox.resume();

    assertArrives("left over");
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> server.get("/api/v1/transactions?state=held").contains("\"transactions\":[]"));
    assertNotReceived("never happened");
  }

  @Test
  void aTransactionMayHaveMoreMessagesThanTheServerTakesAtOnce() {
    transaction.executeWithoutResult(status -> {
      for (int i = 0; i < 1_030; i++) {
        messages.send("many-" + configured, "one of many");
      }
    });

    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> server.get("/api/v1/topics/many-" + configured).contains("\"messages\":1030"));
  }

  @Test
  void anApplicationThatHasSentEndsAtOnce() {
    List<DefaultOutbox> several = Stream.generate(() -> outbox(configured)).limit(10).toList();
    for (Outbox one : several) {
      EscrowTemplate template = EscrowBeans.template(one, new BytesOfText());
      template.send("events", "before the end");
      transaction.executeWithoutResult(status -> template.send("events", "with the end"));
    }

    assertTimeout(Duration.ofSeconds(8), () -> several.forEach(Outbox::close));
  }

  private static void assertArrives(String text) {
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(RECEIVED).containsOnlyOnce(text));
  }

  /**
   * Checks with a marker: the topic has one queue, so a later message arrives after all earlier
   * ones.
   */
  private void assertNotReceived(String part) {
    String last = "last " + MARKS.incrementAndGet();
    messages.send("events", last);
    assertArrives(last);
    assertThat(RECEIVED).noneMatch(text -> text.contains(part));
  }
}
