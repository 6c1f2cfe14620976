package io.escrowmq.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.test.EscrowServer;
import io.escrowmq.test.EscrowTest;
import io.escrowmq.test.Request;
import io.escrowmq.test.TestClock;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.sql.DataSource;
import org.jdbi.v3.core.Jdbi;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.test.context.junit.jupiter.SpringJUnitConfig;
import org.springframework.transaction.annotation.Transactional;

/** Tests of an application as its developer writes them. */
final class ServerOfATestIT {

  private static final Duration LONGER_THAN_A_DECISION = Duration.ofSeconds(20);

  @SpringBootApplication
  static class Mill {

    private final EscrowTemplate messages;
    private final JdbcTemplate sql;
    private final Jdbi jdbi;

    Mill(EscrowTemplate messages, JdbcTemplate sql, DataSource database) {
      this.messages = messages;
      this.sql = sql;
      this.jdbi = Jdbi.create(new TransactionAwareDataSourceProxy(database));
    }

    @Transactional
    public void grind(String topic, String grain) {
      sql.update("insert into texts values (?)", grain);
      messages.send(topic, grain);
    }

    @Transactional
    public void grindWithJdbi(String topic, String grain, Runnable beforeCommit) {
      jdbi.useTransaction(handle -> {
        handle.execute("insert into texts values (?)", grain);
        messages.send(topic, grain);
      });
      beforeCommit.run();
    }

    @Transactional
    public void grindLater(String topic, String grain, Duration delay) {
      messages.to(topic).deliverAfter(delay).send(grain);
    }

    public List<String> ground(String grain) {
      return sql.queryForList("select json from texts where json = ?", String.class, grain);
    }
  }

  /** Excluded from the other application, which scans this package for components. */
  @EnableAutoConfiguration
  static class Early {

    private final Queue<String> heard = new ConcurrentLinkedQueue<>();

    Queue<String> heard() {
      return heard;
    }

    @EscrowListener(topic = "seed", group = "early")
    void hear(String text) {
      heard.add(text);
    }
  }

  @Nested
  @EscrowTest
  @SpringBootTest(
      classes = Mill.class,
      properties = {"spring.application.name=mill", "spring.sql.init.mode=always"})
  class WithSpring {

    @Autowired private Mill mill;

    @Test
    void theApplicationIsConnectedByItself(EscrowServer server) {
      mill.grind("flour", "wheat");
      server.topic("flour").hasTexts("wheat");
    }

    @Test
    void timePassesAtOnce(EscrowServer server, TestClock clock, @Autowired Outbox outbox) {
      mill.grindLater("bread", "rye", Duration.ofHours(2));
      assertThat(outbox.flush(Duration.ofMinutes(1))).isZero();
      clock.advance(Duration.ofMinutes(119));
      server.topic("bread").isEmpty();
      clock.advance(Duration.ofMinutes(2));
      server.topic("bread").hasMessages(1);
    }

    @Test
    void messagesSurviveAKill(EscrowServer server) {
      mill.grind("corn", "maize");
      server.topic("corn").hasTexts("maize");
      server.kill();
      server.restart();
      server.topic("corn").hasTexts("maize");
    }
  }

  @Nested
  @EscrowTest
  @SpringBootTest(
      classes = Mill.class,
      properties = {
        "spring.application.name=mill",
        "spring.sql.init.mode=always",
        "escrowmq.client.transactions=half"
      })
  class WithHalfMessages {

    @Autowired private Mill mill;

    @Test
    void aRefusedMessageRollsItsTransactionBack(EscrowServer server) {
      mill.grind("beer", "hops");
      server.failNext(Request.SEND, 1);
      assertThatThrownBy(() -> mill.grind("beer", "barley"))
          .isInstanceOf(SendFailedException.class);
      assertThat(mill.ground("barley")).isEmpty();
      server.topic("beer").hasTexts("hops");
    }

    @Test
    void sendJoinsAJdbiTransaction(EscrowServer server) {
      Runnable failure =
          () -> {
            throw new IllegalStateException("failed after the send");
          };
      assertThatThrownBy(() -> mill.grindWithJdbi("meal", "millet", failure))
          .hasMessage("failed after the send");
      server.failNext(Request.SEND, 1);
      assertThatThrownBy(() -> mill.grindWithJdbi("meal", "rice", () -> {}))
          .isInstanceOf(SendFailedException.class);
      mill.grindWithJdbi("meal", "spelt", () -> {});

      assertThat(mill.ground("millet")).isEmpty();
      assertThat(mill.ground("rice")).isEmpty();
      assertThat(mill.ground("spelt")).containsExactly("spelt");
      server.topic("meal").hasTexts("spelt");
    }

    @Test
    void aLostDecisionIsFoundOutLater(EscrowServer server, TestClock clock) {
      mill.grind("oil", "olives");
      server.topic("oil").hasTexts("olives");
      server.failNext(Request.DECISION, Integer.MAX_VALUE);
      mill.grind("oil", "rape");
      server.topic("oil").hasTexts("olives");
      server.failNext(Request.DECISION, 0);
      clock.advance(LONGER_THAN_A_DECISION);
      server.topic("oil").hasTexts("olives", "rape");
    }
  }

  @Nested
  @EscrowTest
  @DirtiesContext
  @SpringJUnitConfig(Object.class)
  class WithoutSpringBoot {
    @Autowired private EscrowServer ofApplication;

    @Test
    void theTestGetsTheServerOfItsApplication(EscrowServer server) {
      assertThat(server).isSameAs(ofApplication);
    }

    @Test
    void theStoreIsDisposable(EscrowServer server) throws IOException {
      assertThat(cluster(server)).contains("\"disposable\":true");
    }
  }

  @Nested
  @EscrowTest(settings = "escrowmq.disposable=false")
  @DirtiesContext
  @SpringJUnitConfig(Object.class)
  class WithADurableStore {
    @Test
    void theSettingDecides(EscrowServer server) throws IOException {
      assertThat(cluster(server)).contains("\"disposable\":false");
    }
  }

  private static String cluster(EscrowServer server) throws IOException {
    try (InputStream body = URI.create(server.http() + "/api/v1/cluster").toURL().openStream()) {
      return new String(body.readAllBytes(), UTF_8);
    }
  }

  @Nested
  @EscrowTest(settings = "escrowmq.topics.default-queues=3")
  class WithoutSpring {
    private final EscrowServer enclosing;

    WithoutSpring(EscrowServer enclosing) {
      this.enclosing = enclosing;
    }

    @Nested
    class NestedClass {
      @Test
      void sharesTheServer(EscrowServer server) {
        assertThat(server).isSameAs(enclosing);
      }
    }

    @Test
    void aPlannedFailureRefusesOneMessageOfTheLightClient(EscrowServer server) {
      try (EscrowClient client = EscrowClient.at(server.address()).start()) {
        server.failNext(Request.SEND, 1);
        assertThatThrownBy(() -> client.send(Outgoing.to("sacks", "refused")))
            .hasMessageContaining("the test injected");

        server.failNext(Request.SEND, 1);
        List<CompletableFuture<Boolean>> stored =
            IntStream.range(0, 50)
                .mapToObj(i -> client.sendAsync(Outgoing.to("sacks", "sack " + i)))
                .map(send -> send.handle((sent, failure) -> failure == null))
                .toList();
        assertThat(stored).map(CompletableFuture::join).containsOnlyOnce(false);
      }
      server.topic("sacks").hasMessages(49);
      assertThat(server.timeLine()).filteredOn(it -> it.endsWith("sent to sacks")).hasSize(49);
    }

    @Test
    void anExpectationThatIsNotMetShowsTheTimeLine(EscrowServer server) {
      assertThat(server.address()).startsWith("127.0.0.1:");
      assertThatThrownBy(() -> server.topic("nothing").hasMessages(1))
          .isInstanceOf(AssertionError.class)
          .hasMessageContaining("expected in topic nothing: 1 messages")
          .hasMessageContaining("Client operations:");
    }

    @Test
    void anApplicationWaitsForItsServer(EscrowServer server) throws Exception {
      server.kill();
      int port = Integer.parseInt(server.address().replaceFirst(".*:", ""));
      CompletableFuture<ConfigurableApplicationContext> starting;
      try (ServerSocket nobody = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
        starting =
            CompletableFuture.supplyAsync(() ->
                SpringApplication.run(
                    Early.class,
                    "--escrowmq.client.servers=" + server.address(),
                    "--escrowmq.client.send.without-transaction=outbox"));
        nobody.accept().close();
      }
      server.restart();
      try (ConfigurableApplicationContext application = starting.get(3, TimeUnit.MINUTES)) {
        application.getBean(EscrowTemplate.class).send("seed", "oats");
        await()
            .atMost(Duration.ofSeconds(60))
            .until(() -> application.getBean(Early.class).heard().contains("oats"));
      }
    }
  }
}
