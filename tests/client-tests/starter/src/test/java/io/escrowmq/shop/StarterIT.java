package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.boot.EscrowClientProperties;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.transport.Propagator;
import io.micrometer.observation.transport.ReceiverContext;
import io.micrometer.observation.transport.SenderContext;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.core.io.ClassPathResource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.transaction.annotation.Transactional;

/** An application as its developer writes it: one dependency, one property. */
@ExtendWith(TestServer.class)
class StarterIT {

  private static ServerProcess server;
  private static ConfigurableApplicationContext application;
  private static Shop shop;
  private static JdbcTemplate sql;

  record Order(String number, int amount) {}

  @SpringBootApplication
  static class Shop {

    private final EscrowTemplate messages;
    private final JdbcTemplate sql;
    private final AtomicInteger deliveries = new AtomicInteger();

    Shop(EscrowTemplate messages, JdbcTemplate sql) {
      this.messages = messages;
      this.sql = sql;
    }

    @Transactional
    public void place(Order order) {
      sql.update("insert into orders values (?, ?)", order.number(), order.amount());
      messages.to("orders").keys(order.number()).tag("new").send(order);
      if (order.amount() < 0) {
        throw new IllegalArgumentException("a negative amount");
      }
    }

    /** Fails in the first attempt, after it has written to the database. */
    @EscrowListener(topic = "orders", group = "${billing.group:billing}")
    public void bill(@Payload Order order, @Header("KEYS") String key) {
      sql.update("insert into invoices values (?, ?)", key, order.amount());
      if (deliveries.incrementAndGet() == 1) {
        throw new IllegalStateException("the first delivery fails");
      }
    }

    /** A method, because tests hold a transactional proxy, whose fields are not initialized. */
    int deliveries() {
      return deliveries.get();
    }

    @EscrowListener(topic = "questions", group = "answers")
    public Order answer(Order question) {
      return new Order(question.number(), question.amount() * 2);
    }

    @Bean
    static ObservationRegistry observations() {
      ObservationRegistry registry = ObservationRegistry.create();
      registry.observationConfig().observationHandler(new Traces());
      return registry;
    }

    @EscrowListener(topic = "orders", group = "texts", ordered = true, once = false)
    void read(String json) {
      sql.update("insert into texts values (?)", json);
    }
  }

  /**
   * Acts like a tracing library: adds a header when a message is sent, and reads the header when it
   * is received.
   */
  static final class Traces implements ObservationHandler<Observation.Context> {

    private static final List<String> SEEN = new CopyOnWriteArrayList<>();

    @Override
    @SuppressWarnings("unchecked") // the carrier of what the starter sends
    public void onStart(Observation.Context context) {
      if (context instanceof SenderContext<?> sender) {
        Propagator.Setter<Object> setter = (Propagator.Setter<Object>) sender.getSetter();
        setter.set(sender.getCarrier(), "traceparent", "the shop");
      } else if (context instanceof ReceiverContext<?> receiver) {
        Propagator.Getter<Object> getter = (Propagator.Getter<Object>) receiver.getGetter();
        SEEN.add(
            context.getContextualName()
                + " from "
                + getter.get(receiver.getCarrier(), "traceparent"));
      }
    }

    @Override
    public boolean supportsContext(Observation.Context context) {
      return true;
    }
  }

  @BeforeAll
  static void start(TestServer.Running running) throws Exception {
    server = running.server();
    application =
        SpringApplication.run(
            Shop.class,
            "--escrowmq.client.servers=" + server.nameServer(),
            "--spring.application.name=my shop",
            "--spring.main.banner-mode=off",
            "--spring.sql.init.mode=always");
    shop = application.getBean(Shop.class);
    sql = application.getBean(JdbcTemplate.class);
    // An application that sends has its relay before its first message.
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !application.getBean(Outbox.class).relays().isEmpty());
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  @Test
  void anOrderIsBilledOnceAndOneThatFailedNever() {
    assertThatThrownBy(() -> shop.place(new Order("o-0", -1)))
        .isInstanceOf(IllegalArgumentException.class);
    shop.place(new Order("o-1", 5));

    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(rows("select number from invoices"))
                .contains("o-1")
                .doesNotHaveDuplicates()
                .doesNotContain("o-0"));
    assertThat(shop.deliveries()).isGreaterThan(1);
    assertThat(rows("select number from orders")).contains("o-1").doesNotContain("o-0");
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() ->
            assertThat(rows("select json from texts"))
                .contains("{\"number\":\"o-1\",\"amount\":5}"));
  }

  @Test
  void namesOfGroupsAreMadeOfTheApplicationsName() {
    assertThat(application.getEnvironment().getProperty("spring.application.name"))
        .isEqualTo("my shop");
    shop.place(new Order("o-2", 7));

    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> server.get("/api/v1/outboxes").contains("\"my-shop\""));
  }

  @Test
  void aListenerAnswers() {
    EscrowTemplate messages = application.getBean(EscrowTemplate.class);
    Order answer =
        messages.to("questions").request(new Order("q-1", 21), Order.class, Duration.ofSeconds(60));
    assertThat(answer).isEqualTo(new Order("q-1", 42));
  }

  @Test
  void aTraceGoesOnWhereTheMessageIsReceived() {
    shop.place(new Order("o-3", 9));
    await()
        .atMost(Duration.ofSeconds(60))
        .untilAsserted(() -> assertThat(Traces.SEEN).contains("orders receive from the shop"));
  }

  @Test
  void healthSaysWhetherAServerCanBeReached() {
    assertThat(
            application
                .getBean("escrowmqHealthIndicator", HealthIndicator.class)
                .health()
                .getStatus())
        .isEqualTo(Status.UP);
  }

  @Test
  void everySettingIsKnownToEditors() throws IOException {
    String metadata =
        new ClassPathResource("META-INF/spring-configuration-metadata.json")
            .getContentAsString(StandardCharsets.UTF_8);
    assertThat(EscrowClientProperties.class.getRecordComponents())
        .allSatisfy(setting ->
            assertThat(metadata)
                .contains(
                    "escrowmq.client."
                        + setting.getName().replaceAll("([A-Z])", "-$1").toLowerCase(Locale.ROOT)));
  }

  private static List<String> rows(String query) {
    return sql.queryForList(query, String.class);
  }

  @Test
  void aSenderOfHalfMessagesIsConnectedBeforeItsFirstMessage(TestServer.Running running)
      throws Exception {
    try (var _ =
        SpringApplication.run(
            ServerOfATestIT.Mill.class,
            "--escrowmq.client.servers=" + server.nameServer(),
            "--escrowmq.client.transactions=half",
            "--spring.application.name=half shop")) {
      running.awaitProducer("half-shop");
    }
  }
}
