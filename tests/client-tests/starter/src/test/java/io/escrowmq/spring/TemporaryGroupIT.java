package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.env.RandomValuePropertySource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Starts an application that takes a new group at each start, beside a permanent group. */
@ExtendWith(TestServer.class)
final class TemporaryGroupIT {

  private static final String TOPIC = "temporary-rates";

  static final class Listeners {
    private final AtomicInteger cached = new AtomicInteger();
    private final AtomicInteger booked = new AtomicInteger();

    @EscrowListener(topic = TOPIC, group = "${cache.group}")
    void cache(String rate) {
      cached.incrementAndGet();
    }

    @EscrowListener(topic = TOPIC, group = "permanent-rates")
    void book(String rate) {
      booked.incrementAndGet();
    }
  }

  @Test
  void onlyThePermanentGroupKeepsMessages(TestServer.Running running) {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"" + TOPIC + "\",\"queues\":1}");
    try (EscrowClient client = EscrowClient.at(running.address()).start()) {
      client.send(Outgoing.to(TOPIC, "1.08"));
    }
    DataSource source = new DriverManagerDataSource(running.postgres().url("temporary_groups"));
    ApplicationContextRunner application =
        new ApplicationContextRunner()
            .withInitializer(it -> RandomValuePropertySource.addToEnvironment(it.getEnvironment()))
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues(
                "cache.group=cache-${random.uuid}",
                "spring.application.name=temporary-rates",
                "escrowmq.client.servers=" + running.address(),
                "escrowmq.client.create-tables=always")
            .withBean(DataSource.class, () -> source)
            .withUserConfiguration(Listeners.class);

    application.run(context -> {
      Listeners listeners = context.getBean(Listeners.class);
      await().atMost(Duration.ofMinutes(1)).until(() -> listeners.booked.get() == 1);
      assertKeeping(running, listeners, context.getBean(EscrowListeners.class));
    });
    // The new generated group is no rename.
    application.run(context ->
        assertKeeping(
            running, context.getBean(Listeners.class), context.getBean(EscrowListeners.class)));
  }

  private static void assertKeeping(
      TestServer.Running running, Listeners listeners, EscrowListeners containers) {
    await().atMost(Duration.ofMinutes(1)).until(() -> listeners.cached.get() == 1);
    assertThat(containers.states())
        .hasSize(2)
        .extracting(ListenerState::group)
        .allSatisfy(group ->
            assertThat(running.server().get("/api/v1/groups/" + group))
                .contains("\"keepUnfinished\":" + group.equals("permanent-rates")));
  }
}
