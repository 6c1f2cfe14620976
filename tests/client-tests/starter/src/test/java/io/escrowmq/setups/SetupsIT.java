package io.escrowmq.setups;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.setups.Application.Items;
import io.escrowmq.setups.Setup.Manager;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SagaStep;
import io.escrowmq.spring.SetupException;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.consumer.listener.ConsumeConcurrentlyStatus;
import org.apache.rocketmq.client.consumer.listener.MessageListenerConcurrently;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.consumer.ConsumeFromWhere;
import org.apache.rocketmq.common.message.Message;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.r2dbc.connection.R2dbcTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;

/** Checks the rule of {@link Setup} on every possible setup. */
@ExtendWith(TestServer.class)
@Tag("campaign")
final class SetupsIT {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final AtomicInteger GROUPS = new AtomicInteger();
  private static final Queue<String> EXPECTED = new ConcurrentLinkedQueue<>();
  private static final Queue<String> ARRIVED = new ConcurrentLinkedQueue<>();

  private static TestServer.Running running;
  private static SharedDatabases databases;
  private static DefaultMQPushConsumer consumer;
  private static DefaultMQProducer producer;

  @BeforeAll
  static void start(TestServer.Running server) throws Exception {
    running = server;
    databases = new SharedDatabases(server);
    for (String topic : List.of("sent", "received")) {
      server
          .server()
          .request("POST", "/api/v1/topics", "{\"name\":\"" + topic + "\",\"queues\":1}");
    }
    producer = new DefaultMQProducer("setups-others");
    producer.setNamesrvAddr(server.address());
    producer.start();
    // Sending the same message object three times simulates three deliveries of one message.
    Message payment = new Message("received", "payment".getBytes(UTF_8));
    for (int i = 0; i < 3; i++) {
      producer.send(payment);
    }
    producer.send(new Message("received", "end".getBytes(UTF_8)));
    consumer = new DefaultMQPushConsumer("setups-arrived");
    consumer.setNamesrvAddr(server.address());
    consumer.setConsumeFromWhere(ConsumeFromWhere.CONSUME_FROM_FIRST_OFFSET);
    consumer.subscribe("sent", "*");
    consumer.registerMessageListener(
        (MessageListenerConcurrently)
            (all, context) -> {
              all.forEach(one -> ARRIVED.add(new String(one.getBody(), UTF_8)));
              return ConsumeConcurrentlyStatus.CONSUME_SUCCESS;
            });
    consumer.start();
  }

  @AfterAll
  static void stop() {
    consumer.shutdown();
    producer.shutdown();
    databases.close();
  }

  /** The last dynamic test checks the messages that all setups have sent. */
  @TestFactory
  Stream<DynamicTest> eachKeepsItsPromiseOrRefuses() {
    return Stream.concat(
        Setup.all().stream()
            .map(setup -> DynamicTest.dynamicTest(setup.toString(), () -> keeps(setup))),
        Stream.of(
            DynamicTest.dynamicTest(
                "what was committed arrived once, nothing else did",
                () -> {
                  await()
                      .atMost(LONG)
                      .until(() ->
                          running
                              .server()
                              .get("/api/v1/transactions?state=held")
                              .contains("\"transactions\":[]"));
                  await().atMost(LONG).until(() -> ARRIVED.containsAll(EXPECTED));
                  // A marker: the topic has one queue, so all other messages arrive before this
                  // one.
                  producer.send(new Message("sent", "end".getBytes(UTF_8)));
                  EXPECTED.add("end");
                  await().atMost(LONG).until(() -> ARRIVED.contains("end"));
                  assertThat(ARRIVED).containsExactlyInAnyOrderElementsOf(EXPECTED);
                })));
  }

  static final class Repeatable {
    @EscrowListener(topic = "setups-reactive", group = "setups-repeatable", once = false)
    void on(String text) {}
  }

  static final class Charging {
    @SagaStep(value = "setups-charge", undo = SagaStep.Undoing.NOTHING)
    void charge(String text) {}
  }

  /** An R2DBC listener's writes cannot share a transaction with a row of the inbox. */
  @Test
  void anApplicationThatHasOnlyR2dbcMustAcceptRepeatedCalls() {
    ApplicationContextRunner reactive =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues(
                "group=setups-reactive", "escrowmq.client.servers=" + running.address())
            .withBean(
                ReactiveTransactionManager.class,
                () -> new R2dbcTransactionManager(SharedDatabases.reactive()));

    reactive
        .withBean(Booking.class, () -> new Booking("", (id, text) -> {}))
        .run(beans -> assertThat(beans).getFailure().hasStackTraceContaining("set once = false"));
    reactive
        .withBean(Charging.class)
        .run(beans -> assertThat(beans).getFailure().hasStackTraceContaining("set outside = true"));
    reactive.withBean(Repeatable.class).run(beans -> assertThat(beans).hasNotFailed());
  }

  private static void keeps(Setup setup) {
    Application application = new Application(setup, databases);
    String group = "setups-" + GROUPS.incrementAndGet();
    Booking booking = new Booking(setup.toString(), application.items(setup.listenersAccess()));
    application
        .beans(running.address())
        .withPropertyValues("group=" + group, "escrowmq.client.group=" + group)
        .withBean(Booking.class, () -> booking)
        .run(beans -> {
          if (setup.startsWithListeners()) {
            assertThat(beans).hasNotFailed();
            sends(application, beans);
            await().atMost(LONG).until(booking::isOver);
            assertThat(application.committed(booking.text)).isEqualTo(1);
          } else {
            assertThat(beans)
                .getFailure()
                .rootCause()
                .isInstanceOf(SetupException.class)
                .hasMessageContaining("@Primary");
          }
        });
    if (!setup.startsWithListeners()) {
      application.beans(running.address()).run(beans -> sends(application, beans));
    }
  }

  private static void sends(Application application, ApplicationContext beans) {
    EscrowTemplate messages = beans.getBean(EscrowTemplate.class);
    for (Manager manager : application.setup().each()) {
      String name = application.setup() + ", " + manager + ": ";
      Items items = application.items(manager);
      Optional<String> refusal = application.setup().refusal(manager);
      String committed = UUID.randomUUID().toString();
      if (refusal.isPresent()) {
        assertThatThrownBy(() ->
                application.inTransaction(
                    beans,
                    manager,
                    true,
                    () -> {
                      messages.send("sent", name + "refused");
                      items.add(committed, name + "refused");
                    }))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining(refusal.get());
      } else {
        application.inTransaction(
            beans,
            manager,
            true,
            () -> {
              items.add(committed, name + "committed");
              messages.send("sent", name + "committed");
            });
        EXPECTED.add(name + "committed");
        application.inTransaction(
            beans,
            manager,
            false,
            () -> {
              items.add(UUID.randomUUID().toString(), name + "rolled back");
              messages.send("sent", name + "rolled back");
            });
        // The database rejects the row. With JPA, that happens only at the commit.
        assertThatThrownBy(() ->
                application.inTransaction(
                    beans,
                    manager,
                    true,
                    () -> {
                      messages.send("sent", name + "failed");
                      items.add(committed, name + "failed");
                    }))
            .isInstanceOf(RuntimeException.class);
        assertThat(application.committed(name + "committed")).isEqualTo(1);
      }
      for (String never : List.of("refused", "rolled back", "failed")) {
        assertThat(application.committed(name + never)).isZero();
      }
    }
  }

  /** A listener that fails after its first write. */
  static final class Booking {

    private final String text;
    private final Items items;
    private int deliveries;
    private volatile boolean over;

    Booking(String text, Items items) {
      this.text = text;
      this.items = items;
    }

    @EscrowListener(topic = "received", group = "${group}", concurrency = 1)
    void book(String message) {
      if (message.equals("end")) {
        over = true;
        return;
      }
      items.add(UUID.randomUUID().toString(), text);
      deliveries++;
      if (deliveries == 1) {
        throw new IllegalStateException("the first delivery fails");
      }
    }

    /** Whether the end marker has arrived, which means that all earlier messages are committed. */
    boolean isOver() {
      return over;
    }
  }
}
