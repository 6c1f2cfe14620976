package io.escrowmq.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.saga.Saga;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.EscrowTopic;
import io.escrowmq.spring.IncomingMessage;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.Sagas;
import io.escrowmq.spring.SendReceipt;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.client.DeclaredTopics;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.spring.setup.EscrowBeans;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.messaging.converter.ByteArrayMessageConverter;
import org.springframework.transaction.support.TransactionTemplate;

/** Topics that are declared as beans, on a server with users. */
class DeclaredTopicsIT {
  private static final String SECRET = "a-test-secret";
  private static ServerProcess server;

  @BeforeAll
  static void start() {
    server =
        ServerProcess.start(
            ServerProcess.newFolder("topics"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=" + SECRET,
            "--escrowmq.topics.auto-create=true");
  }

  @AfterAll
  static void stop() {
    server.close();
  }

  private static ApplicationContextRunner application(String user, EscrowTopic... topics) {
    ApplicationContextRunner runner =
        new ApplicationContextRunner()
            .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
            .withPropertyValues(
                "escrowmq.client.servers=" + server.nameServer(),
                "escrowmq.client.user=" + user,
                "escrowmq.client.secret=" + SECRET);
    for (EscrowTopic topic : topics) {
      runner = runner.withBean(topic.toString(), EscrowTopic.class, () -> topic);
    }
    return runner;
  }

  private static String rest(String method, String path, String json) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.http() + "/api/v1" + path))
            .header("Content-Type", "application/json")
            .header(
                "Authorization",
                "Basic " + Base64.getEncoder().encodeToString(("admin:" + SECRET).getBytes(UTF_8)))
            .method(method, HttpRequest.BodyPublishers.ofString(json.replace('\'', '"')))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      return client.send(request, HttpResponse.BodyHandlers.ofString()).body().replace('"', '\'');
    }
  }

  private static String problems(ApplicationContext context, int count) {
    return String.join(
        "\n",
        await()
            .atMost(Duration.ofMinutes(1))
            .until(context.getBean(DeclaredTopics.class)::problems, it -> it.size() == count));
  }

  @Test
  void aTopicIsCreatedWhenTheServerStartsLaterAndBeforeASendCreatesIt() {
    server.stop();
    application("admin", EscrowTopic.of("ledger", 7).retention(Duration.ofDays(2)))
        .run(context -> {
          server.restart();
          await()
              .atMost(Duration.ofMinutes(1))
              .untilAsserted(() ->
                  assertThat(rest("GET", "/topics/ledger", ""))
                      .contains("'writeQueues':7", "'reserve.time':'48'"));
        });
    try (Outbox outbox =
            DefaultOutbox.create(
                new ServerAddress(server.nameServer(), "admin", SECRET),
                OutboxSettings.defaults("early", TransactionMode.OUTBOX, false),
                Optional.empty());
        DeclaredTopics unchecked =
            new DeclaredTopics(
                DefaultOutbox.of(outbox).client(), List.of(EscrowTopic.of("early", 11)))) {
      SendReceipt receipt =
          EscrowBeans.template(outbox, new ByteArrayMessageConverter())
              .to("early")
              .orderingKey("k")
              .sendForReceipt(new byte[] {1});

      assertThat(receipt.place().orElseThrow().queue()).isEqualTo("k".hashCode() % 11);
      assertThat(unchecked.problems()).isEmpty();
    }
  }

  @Test
  void differencesAreReportedAndNotApplied() throws Exception {
    rest("POST", "/topics", "{'name':'wide','queues':8}");
    application(
            "admin",
            EscrowTopic.of("fitting", 3).compacted().retention(Duration.ofHours(5)),
            EscrowTopic.of("wide", 2).compacted(),
            EscrowTopic.of("kafka", 1).attribute("retention.ms", "1"))
        .run(context -> {
          assertThat(problems(context, 2))
              .contains(
                  "has 8 queues instead of 2",
                  "cleanup.policy=(not set) instead of COMPACTION",
                  "kafka was not created",
                  "reserve.time");
          assertThat(rest("GET", "/topics/wide", ""))
              .contains("'writeQueues':8")
              .doesNotContain("COMPACTION");
        });
  }

  @Test
  void aUserWithoutTheRightToCreateLearnsTheRemedy() throws Exception {
    rest("PUT", "/users/sender", "{'secret':'" + SECRET + "'}");
    rest(
        "PUT",
        "/users/sender/rights",
        "{'entries':[{'resource':'Topic:*','actions':['Pub'],'decision':'ALLOW'}]}");
    rest("POST", "/topics", "{'name':'existing','queues':2}");
    rest("POST", "/topics", "{'name':'hidden','queues':2}");
    application(
            "sender",
            EscrowTopic.of("existing", 2),
            EscrowTopic.of("hidden", 2).compacted(),
            EscrowTopic.of("missing", 2))
        .run(context -> {
          assertThat(problems(context, 2))
              .contains("the right Get or Sub", "the right Create")
              .doesNotContain("topic existing");
          assertThatThrownBy(() -> context.getBean(EscrowTemplate.class).send("missing", "x"))
              .hasMessageContaining("creating the declared topic missing");
        });
  }

  private static void allowPayer(String topics) throws Exception {
    rest(
        "PUT",
        "/users/payer/rights",
        "{'entries':[{'resource':'Topic:" + topics + "','actions':['Pub'],'decision':'ALLOW'}]}");
  }

  @Test
  void rejectedRowsAreSentOnceThePermissionIsGranted() throws Exception {
    rest("PUT", "/users/payer", "{'secret':'" + SECRET + "'}");
    allowPayer("other");
    rest("POST", "/topics", "{'name':'payouts','queues':1}");
    DataSource source = new DriverManagerDataSource("jdbc:h2:mem:payer;DB_CLOSE_DELAY=-1");
    DataSourceTransactionManager manager = new DataSourceTransactionManager(source);
    application("payer")
        .withBean(DataSource.class, () -> source)
        .withBean(DataSourceTransactionManager.class, () -> manager)
        .run(context -> {
          new TransactionTemplate(manager)
              .executeWithoutResult(status -> {
                List.of("1", "2")
                    .forEach(
                        context.getBean(EscrowTemplate.class).to("payouts").orderingKey("k")::send);
                context
                    .getBean(Sagas.class)
                    .start(Saga.of("paid", String.class).step("pay", it -> it), "k", "x");
              });
          Outbox outbox = context.getBean(Outbox.class);
          assertThat(outbox.flush(Duration.ofMinutes(1))).isEqualTo(3);

          allowPayer("*");
          assertThat(outbox.flush(Duration.ofMinutes(1))).isZero();
        });
  }

  @Test
  void invalidDeclarationsAreRefused() {
    assertThatThrownBy(() -> EscrowTopic.of("a.b", 1)).hasMessageContaining("topic name");
    assertThatThrownBy(() -> EscrowTopic.of("a", 1).retention(Duration.ofMinutes(90)))
        .hasMessageContaining("whole hours");
    assertThatThrownBy(() -> EscrowTopic.of("a", 1).attribute("x", "1,+y=2"))
        .hasMessageContaining("invalid attribute");
    application("admin", EscrowTopic.of("a", 1), EscrowTopic.of("a", 2))
        .run(context ->
            assertThat(context).getFailure().hasStackTraceContaining("Two EscrowTopic beans"));
  }

  static class FailingListener {
    volatile boolean failed;

    @EscrowListener(topic = "switched", group = "switched", backOff = "1s")
    void on(String text) {
      failed = true;
      throw new IllegalStateException("planned failure of " + text);
    }
  }

  static class SwitchedListener {
    final List<String> retries = new CopyOnWriteArrayList<>();

    @EscrowListener(topic = "switched", group = "switched", byPriority = true)
    void on(String text, IncomingMessage message) {
      if (message.attempt() > 1) {
        retries.add(message.topic() + " " + text);
      }
    }
  }

  @Test
  void aListenerThatChangesToPrioritiesReceivesItsPendingRetries() {
    application("admin", EscrowTopic.of("switched", 1))
        .withBean(FailingListener.class)
        .run(context -> {
          context.getBean(EscrowTemplate.class).send("switched", "job");
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> context.getBean(FailingListener.class).failed);
        });
    application("admin")
        .withBean(SwitchedListener.class)
        .run(context -> {
          List<String> retries = context.getBean(SwitchedListener.class).retries;
          await().atMost(Duration.ofSeconds(30)).until(() -> !retries.isEmpty());
          assertThat(retries).containsExactly("switched job");
        });
  }

  /** Fails the first delivery of the priority 1. */
  static class UrgentListener {
    final List<Integer> priorities = new CopyOnWriteArrayList<>();

    @EscrowListener(
        topic = "urgent",
        group = "urgent",
        byPriority = true,
        concurrency = 1,
        backOff = "1s")
    void on(String text, IncomingMessage message) {
      priorities.add(message.priority().orElseThrow());
      if (text.equals("1") && message.attempt() == 1) {
        throw new IllegalStateException("planned failure");
      }
    }
  }

  @Test
  void aListenerByPriorityReceivesUrgentMessagesFirst() {
    application("admin", EscrowTopic.of("urgent", 4).attribute("message.type", "PRIORITY"))
        .run(context -> {
          for (int priority : List.of(2, 1, 3, 2, 3)) {
            context
                .getBean(EscrowTemplate.class)
                .to("urgent")
                .priority(priority)
                .send("" + priority);
          }
        });
    application("admin")
        .withBean(UrgentListener.class)
        .run(context -> {
          List<Integer> priorities = context.getBean(UrgentListener.class).priorities;
          await().atMost(Duration.ofMinutes(1)).until(() -> priorities.size() >= 6);
          assertThat(priorities).containsExactly(3, 3, 2, 2, 1, 1);
        });
  }
}
