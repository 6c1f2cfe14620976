package io.escrowmq.bakery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowStreams;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.ListenerErrorHandler;
import io.escrowmq.spring.ListenerInterceptor;
import io.escrowmq.spring.ReceiveInterceptor;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.TestClock;
import io.micrometer.core.instrument.MeterRegistry;
import java.time.Duration;
import java.time.LocalDate;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.actuate.health.HealthIndicator;
import org.springframework.boot.actuate.health.Status;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.messaging.handler.annotation.Header;
import org.springframework.messaging.handler.annotation.Payload;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.util.ClassUtils;

/**
 * Tests on Spring Boot 3.5 the guarantees of the starter for Spring Boot 4, written like an
 * application's own test.
 */
@EscrowTest
@SpringBootTest(
    classes = BakeryIT.Bakery.class,
    properties = {
      "spring.application.name=bakery",
      "spring.sql.init.mode=always",
      "escrowmq.client.send.without-transaction=outbox"
    })
final class BakeryIT {

  @Autowired private Bakery bakery;
  @Autowired private JdbcTemplate sql;
  @Autowired private HealthIndicator escrowmqHealthIndicator;

  record Cake(String name, LocalDate day) {}

  @SpringBootApplication
  static class Bakery {

    private final EscrowTemplate messages;
    private final JdbcTemplate sql;
    private final Queue<String> heard = new ConcurrentLinkedQueue<>();
    private final AtomicInteger deliveries = new AtomicInteger();

    Bakery(EscrowTemplate messages, JdbcTemplate sql) {
      this.messages = messages;
      this.sql = sql;
    }

    @Transactional
    public void bake(Cake cake, boolean burnt) {
      sql.update("insert into baked values (?)", cake.name());
      messages.to("cakes").keys(cake.name()).send(cake);
      if (burnt) {
        throw new IllegalStateException(cake + " is burnt");
      }
    }

    /** Fails in the first attempt, after it has written to the database. */
    @EscrowListener(topic = "cakes", group = "guests")
    public void eat(@Payload Cake cake, @Header("KEYS") String key, IncomingMessage message) {
      heard.add("attempt " + message.attempt());
      sql.update("insert into eaten values (?, ?)", key, cake.day());
      if (deliveries.incrementAndGet() == 1) {
        throw new IllegalStateException("the first delivery fails");
      }
    }

    /**
     * Both kinds of interceptor work without the official client, as long as they do not access its
     * message type.
     */
    @Bean
    ListenerInterceptor counting() {
      return new ListenerInterceptor() {
        @Override
        @SuppressWarnings("rawtypes")
        public Object around(String group, List messages, Call call) throws Exception {
          heard.add(messages.size() + " for " + group);
          return call.proceed();
        }
      };
    }

    @Bean
    ReceiveInterceptor naming() {
      return (group, messages, listener) -> {
        heard.add(messages.get(0).keys().get(0));
        return listener.call();
      };
    }

    @Bean
    ListenerErrorHandler noting() {
      return failed -> {
        heard.add(failed.usual().name());
        return failed.usual();
      };
    }

    @Bean
    Topology sales() {
      return Topology.of("sales");
    }

    @Bean
    Table<LocalDate, Long> soldPerDay(Topology sales) {
      Table<LocalDate, Long> sold =
          sales.stream("sold", Format.json(Cake.class))
              .keyBy("by-day", Cake::day, Format.json(LocalDate.class))
              .count("per-day");
      sold.to("sold-per-day");
      return sold;
    }

    public Queue<String> heard() {
      return heard;
    }

    public int deliveries() {
      return deliveries.get();
    }
  }

  @Test
  void aMessageGoesOutWithItsTransactionAndHasItsEffectsOnce(EscrowServer server, TestClock clock) {
    LocalDate today = LocalDate.of(2026, 12, 24);
    assertThatThrownBy(() -> bakery.bake(new Cake("scone", today), true))
        .hasMessageContaining("burnt");
    bakery.bake(new Cake("stollen", today), false);
    server.topic("cakes").hasTexts("{\"name\":\"stollen\",\"day\":\"2026-12-24\"}");
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> {
          clock.advance(Duration.ofSeconds(10)); // the second delivery is not waited for
          return sql.queryForList("select cake from eaten where on_day = ?", String.class, today)
              .equals(sql.queryForList("select cake from baked", String.class));
        });
    assertThat(bakery.deliveries()).isEqualTo(2);
    assertThat(bakery.heard())
        .containsOnly("1 for guests", "stollen", "attempt 1", "RETRY", "attempt 2");
    assertThat(ClassUtils.isPresent("org.apache.rocketmq.common.message.MessageExt", null))
        .isFalse();
    assertThat(escrowmqHealthIndicator.health().getStatus()).isEqualTo(Status.UP);
  }

  @Test
  void aTopologyRunsWithoutJackson3(
      EscrowServer server,
      @Autowired EscrowTemplate messages,
      @Autowired EscrowStreams streams,
      @Autowired Table<LocalDate, Long> sold,
      @Autowired MeterRegistry meters) {
    LocalDate today = LocalDate.of(2026, 12, 24);

    messages.send("sold", new Cake("stollen", today));

    server.topic("sold-per-day").hasTexts("1");
    assertThat(streams.of("sales").get(sold, today)).contains(1L);
    await()
        .atMost(Duration.ofSeconds(60))
        .until(() -> !meters.find("escrowmq.streams.task.lag").gauges().isEmpty());
    assertThat(ClassUtils.isPresent("tools.jackson.databind.ObjectMapper", null)).isFalse();
  }

  @Test
  @ExtendWith(OutputCaptureExtension.class)
  void whatIsWrongWithItsSettingsIsSaid(CapturedOutput output) {
    assertThatThrownBy(
            () -> SpringApplication.run(Bakery.class, "--escrowmq.client.servers=localhost"))
        .isInstanceOf(RuntimeException.class);
    assertThat(output)
        .contains("escrowmq.client.servers is 'localhost'.", "comma-separated list of host:port");
  }
}
