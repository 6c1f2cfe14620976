package io.escrowmq.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.zaxxer.hikari.HikariDataSource;
import io.escrowmq.spring.boot.EscrowAutoConfiguration;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.boot.jdbc.autoconfigure.DataSourceTransactionManagerAutoConfiguration;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

/** Listeners with more threads than the default pool has connections. */
@ExtendWith(TestServer.class)
final class ListenerPoolIT {

  private static final int PAYMENTS = 24;

  static final class Listeners {
    private final TransactionTemplate separate;
    private final CountDownLatch proceed = new CountDownLatch(1);
    private final AtomicInteger calls = new AtomicInteger();
    private final AtomicInteger audits = new AtomicInteger();

    Listeners(PlatformTransactionManager manager) {
      separate = new TransactionTemplate(manager);
      separate.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    }

    @EscrowListener(topic = "pooled", group = "pooled-credits")
    void credit(String text) throws InterruptedException {
      book();
    }

    @EscrowListener(topic = "pooled", group = "pooled-points")
    void reward(String text) throws InterruptedException {
      book();
    }

    private void book() throws InterruptedException {
      calls.incrementAndGet();
      proceed.await();
      separate.executeWithoutResult(it -> audits.incrementAndGet());
    }
  }

  @Test
  void nestedTransactionsAndTheApplicationGetConnections(TestServer.Running running) {
    running.server().request("POST", "/api/v1/topics", "{\"name\":\"pooled\",\"queues\":2}");
    new ApplicationContextRunner()
        .withConfiguration(
            AutoConfigurations.of(
                EscrowAutoConfiguration.class,
                DataSourceAutoConfiguration.class,
                DataSourceTransactionManagerAutoConfiguration.class))
        .withPropertyValues(
            "escrowmq.client.servers=" + running.address(),
            "escrowmq.client.group=pooled",
            "escrowmq.client.send.without-transaction=direct")
        .withUserConfiguration(Listeners.class)
        .run(context -> {
          Listeners listeners = context.getBean(Listeners.class);
          assertThat(context.getBean(HikariDataSource.class).getMaximumPoolSize()).isEqualTo(10);
          try {
            for (int i = 0; i < PAYMENTS; i++) {
              context.getBean(EscrowTemplate.class).send("pooled", "payment " + i);
            }
            await().atMost(Duration.ofMinutes(1)).until(() -> listeners.calls.get() >= 8);
            assertThat(listeners.separate.<Integer>execute(it -> listeners.calls.get()))
                .isBetween(8, 9);
          } finally {
            listeners.proceed.countDown();
          }
          await().atMost(Duration.ofMinutes(1)).until(() -> listeners.audits.get() == 2 * PAYMENTS);
          assertThat(listeners.calls).hasValue(2 * PAYMENTS);
        });
  }
}
