package io.escrowmq.integrations;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Wire;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.saga.Saga;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.EscrowTopic;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.boot.EscrowOutboxEndpoint;
import io.escrowmq.test.EscrowServer;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.MeterBinder;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.Externalized;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.test.util.ReflectionTestUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Spring Modulith and Actuator in an auto-configured application on H2. */
@Tag("campaign")
class IntegrationsIT {

  private static EscrowServer server;

  @Externalized("placed::#{customer()}")
  public record Placed(String customer, long cents) {}

  @Externalized("#{'shipped-' + region()}")
  public record Shipped(String region) {}

  @Externalized
  public record Closed(int day) {}

  @Configuration(proxyBeanMethods = false)
  @EnableAutoConfiguration
  static class Shop {}

  @BeforeAll
  static void start() {
    server = EscrowServer.start();
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static ApplicationContextRunner application() {
    return new ApplicationContextRunner()
        .withUserConfiguration(Shop.class)
        .withPropertyValues(
            "escrowmq.client.servers=" + server.address(),
            "escrowmq.client.group=integrations",
            "escrowmq.modulith.enabled=true",
            "escrowmq.client.send.without-transaction=outbox");
  }

  private static TransactionTemplate transaction(ApplicationContext context) {
    return new TransactionTemplate(context.getBean(PlatformTransactionManager.class));
  }

  private static String stored(String topic) throws IOException {
    int queue = server.topic(topic).messages().get(0).queue();
    try (InputStream response =
        URI.create(server.http() + "/api/v1/messages/" + topic + "/" + queue + "/0")
            .toURL()
            .openStream()) {
      return new String(response.readAllBytes(), UTF_8);
    }
  }

  @Test
  void anExternalizedEventJoinsThePublishingTransaction() {
    application()
        .run(context -> {
          transaction(context)
              .executeWithoutResult(status -> {
                context.publishEvent(new Placed("ben", 1));
                status.setRollbackOnly();
              });
          transaction(context)
              .executeWithoutResult(status -> {
                context.publishEvent(new Placed("ann", 2));
                context.publishEvent(new Shipped("north"));
                context.publishEvent("an internal event");
              });
          context.publishEvent(new Closed(7));

          server.topic("placed").hasTexts("{\"customer\":\"ann\",\"cents\":2}");
          server.topic("shipped-north").hasMessages(1);
          server.topic("IntegrationsIT-Closed").hasMessages(1);
          assertThat(stored("placed")).contains("\"__SHARDINGKEY\":\"ann\"");
          assertThat(stored("shipped-north")).doesNotContain("__SHARDINGKEY");
        });
  }

  @Test
  void theApplicationsSelectionMappingRoutingAndHeadersApply() throws IOException {
    EventExternalizationConfiguration rules =
        EventExternalizationConfiguration.externalizing()
            .selectByType(Closed.class)
            .mapping(Closed.class, it -> "day " + it.day())
            .headers(it -> Map.of("branch", "north"))
            .routeAll(it -> RoutingTarget.forTarget("closings").withoutKey())
            .build();

    application()
        .withBean(EventExternalizationConfiguration.class, () -> rules)
        .run(context -> context.publishEvent(new Closed(2)));

    server.topic("closings").hasTexts("day 2");
    assertThat(stored("closings")).contains("\"branch\":\"north\"");
  }

  @Test
  void waitingAndRejectedRowsDegradeTheHealthUntilTheyAreSent() {
    server.stop();
    application()
        .withBean(
            EscrowTopic.class,
            () -> EscrowTopic.of("payouts", 1).attribute("message.type", "NORMAL"))
        .withPropertyValues(
            "spring.jmx.enabled=true", "management.endpoints.jmx.exposure.include=escrowoutbox")
        .run(context -> {
          MeterRegistry meters = new SimpleMeterRegistry();
          context.getBean("escrowOutboxMeters", MeterBinder.class).bindTo(meters);
          EscrowOutboxEndpoint endpoint = context.getBean(EscrowOutboxEndpoint.class);
          List<String> ids;
          try {
            ids =
                transaction(context)
                    .execute(status ->
                        Stream.of("wrong", "right")
                            .map(it ->
                                context
                                    .getBean(EscrowTemplate.class)
                                    .to("payouts")
                                    .orderingKey(it)
                                    .sendForReceipt(it)
                                    .messageId())
                            .toList());
            awaitHealth(context, "DEGRADED", "waitingRows=2", "servers=");
            assertThat(meters.get("escrowmq.outbox.waiting").gauge().value()).isEqualTo(2);
          } finally {
            server.restart();
          }

          awaitHealth(context, "DEGRADED", "rejectedRows=2");
          assertThat(endpoint.tables().toString()).contains(ids).contains("NORMAL");
          assertThatThrownBy(() -> endpoint.resend("unknown"))
              .hasMessageContaining("no rejected message");
          assertThat(endpoint.discard(ids.get(0))).containsEntry("discarded", 1);
          acceptOrderedMessages("payouts");
          assertThat(endpoint.resend("all")).containsEntry("resent", 1);

          awaitHealth(context, "UP", "waitingRows=0", "rejectedRows=0");
          server.topic("payouts").hasTexts("right");
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> meters.get("escrowmq.outbox.sent").functionCounter().count() == 1);
        });
  }

  private static void acceptOrderedMessages(String topic) {
    try (EscrowClient client = EscrowClient.at(server.address()).start()) {
      Wire wire = new Wire(client);
      OutboundRequest update =
          new OutboundRequest(17)
              .with("topic", topic)
              .with("readQueueNums", 1)
              .with("writeQueueNums", 1)
              .with("perm", 6)
              .with("attributes", "-message.type");
      Wire.await(wire.askRepeatable(wire.brokers(topic).get(0), update, "updating the topic"));
    }
  }

  /** Uses reflection, because Spring Boot 3.5 and 4 have different types of health indicators. */
  private static void awaitHealth(ApplicationContext context, String status, String... details) {
    Object indicator = context.getBean("escrowmqHealthIndicator");
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(() ->
            assertThat(ReflectionTestUtils.<Object>invokeMethod(indicator, "health").toString())
                .startsWith(status)
                .contains(details));
  }

  @Test
  void aSagaStartInTheOutboxIsRoutedByItsKey() {

    application()
        .run(context -> {
          Sagas sagas = context.getBean(Sagas.class);
          Saga<String> saga = Saga.of("routed", String.class).step("routed-step", it -> it);
          transaction(context).executeWithoutResult(status -> sagas.start(saga, "order-7", "x"));

          server.topic("routed-step").hasMessages(1);
          assertThat(stored(Saga.TOPIC)).contains("\"__SHARDINGKEY\":\"order-7\"");
        });
  }
}
