package io.escrowmq.kitchen;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.ListenerState;
import io.escrowmq.spring.TestServer;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import io.escrowmq.spring.boot.EscrowListenersEndpoint;
import io.escrowmq.spring.boot.EscrowListenersWebExtension;
import java.time.Duration;
import java.util.List;
import org.awaitility.core.ThrowingRunnable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.endpoint.InvalidEndpointRequestException;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;

/** Tests the options of listeners, in one application. */
@ExtendWith(TestServer.class)
class ListeningIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private static String server;
  private static ConfigurableApplicationContext application;
  private static ListenerApplication kitchen;
  private static EscrowTemplate messages;

  @BeforeAll
  static void start(TestServer.Running running) {
    server = running.address();
    application =
        SpringApplication.run(
            ListenerApplication.class,
            "--escrowmq.client.servers=" + server,
            "--escrowmq.client.group=kitchen",
            "--escrowmq.client.send.without-transaction=direct",
            "--spring.main.banner-mode=off",
            "--spring.sql.init.mode=always",
            "--management.endpoints.web.exposure.include=*",
            "--second.topic=vegetables",
            "--baskets=1",
            "--egg.attempts=2",
            "--eggs.from.the.start=false");
    kitchen = application.getBean(ListenerApplication.class);
    messages = application.getBean(EscrowTemplate.class);
  }

  @AfterAll
  static void stop() {
    application.close();
  }

  private static void soon(ThrowingRunnable assertion) {
    await().atMost(AWAIT_TIMEOUT).untilAsserted(assertion);
  }

  @Test
  void oneListenerHasTwoTopicsAndACondition() {
    messages.to("fruit").header("amount", "3").send("apples");
    messages.to("fruit").header("amount", "1").send("a pear");
    messages.to("vegetables").header("amount", "4").send("beans");
    soon(() ->
        assertThat(kitchen.seen("cook"))
            .containsExactlyInAnyOrder("apples in cook", "beans in cook"));
  }

  @Test
  void aBadMessageOfABatchStopsNoOther() {
    for (String egg : List.of("e1", "e2", "bad", "e3")) {
      messages.to("eggs").orderingKey("hen").send(egg);
    }
    EscrowListenersEndpoint endpoint = application.getBean(EscrowListenersEndpoint.class);
    assertThat(endpoint.listeners())
        .filteredOn(ListenerState::paused)
        .extracting(ListenerState::group)
        .containsExactly("basket");
    assertThat(kitchen.seen("calls")).isEmpty();

    assertThat(endpoint.change("basket", false))
        .extracting(ListenerState::paused)
        .containsOnly(false);
    soon(() -> assertThat(kitchen.seen("thrown away")).containsExactly("bad"));
    assertThat(kitchen.seen("calls")).contains("4");
    assertThat(kitchen.seen("bad")).containsExactly("1 of 4", "1 of 1", "2 of 1");
    soon(() ->
        assertThat(
                application
                    .getBean(JdbcTemplate.class)
                    .queryForList("select json from texts", String.class))
            .containsExactlyInAnyOrder("e1", "e2", "e3"));
    assertThatThrownBy(() -> endpoint.change("baskets", true))
        .isInstanceOf(InvalidEndpointRequestException.class)
        .hasMessageContainingAll("baskets", "drawer");
    assertThat(application.getBean(EscrowListenersWebExtension.class).change("baskets", true))
        .satisfies(answer -> assertThat(answer.getStatus()).isEqualTo(400))
        .extracting(WebEndpointResponse::getBody)
        .asString()
        .contains("baskets", "drawer");
  }

  @Test
  void aFailureIsFinalWhereADeveloperSaidSo() {
    List.of("rusty", "lost", "sharp").forEach(knife -> messages.send("knives", knife));
    soon(() -> assertThat(kitchen.seen("broken")).containsExactly("rusty"));
    soon(() ->
        assertThat(kitchen.seen("drawer")).containsExactlyInAnyOrder("rusty", "lost", "sharp"));
  }

  @Test
  void everyInstanceHearsBroadcastsWhileItRuns() {
    ListenerApplication.Radio here = application.getBean(ListenerApplication.Radio.class);
    messages.send("news", "noise");
    soon(() -> assertThat(here.heard()).containsExactly("noise"));
    new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withUserConfiguration(ListenerApplication.Radio.class)
        .withPropertyValues("escrowmq.client.servers=" + server)
        .run(context -> {
          ListenerApplication.Radio there = context.getBean(ListenerApplication.Radio.class);
          soon(() -> {
            messages.send("news", "weather");
            assertThat(there.heard()).contains("weather");
          });
          assertThat(there.heard()).doesNotContain("noise");
        });
    soon(() -> assertThat(here.heard()).contains("weather"));
    assertThat(here.heard()).containsOnlyOnce("noise");
  }
}
