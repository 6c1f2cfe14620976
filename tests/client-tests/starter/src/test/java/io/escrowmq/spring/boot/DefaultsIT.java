package io.escrowmq.spring.boot;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.TestCertificates;
import io.escrowmq.spring.EscrowDeadLetters;
import io.escrowmq.spring.EscrowListener;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.Outbox;
import io.escrowmq.spring.OutgoingMessage;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.spring.TestServer;
import io.escrowmq.test.EscrowServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.apache.rocketmq.remoting.netty.TlsSystemConfig;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.autoconfigure.ssl.SslAutoConfiguration;
import org.springframework.boot.availability.ApplicationAvailability;
import org.springframework.boot.availability.AvailabilityChangeEvent;
import org.springframework.boot.availability.ReadinessState;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.transaction.support.TransactionTemplate;

/** Tests senders, receivers and TLS with the default settings. */
@ExtendWith(TestServer.class)
class DefaultsIT {
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  record Sender(EscrowTemplate messages) {}

  static class Receiver {
    private final List<String> received = new CopyOnWriteArrayList<>();

    @EscrowListener(topic = "default-notes", group = "default-receiver")
    void receive(String text) {
      received.add(text);
    }
  }

  /** Jackson does not write the amount, which has no getter. */
  static final class Transfer {
    public final String to = "bob";
    private final long cents;

    Transfer(long cents) {
      this.cents = cents;
    }

    long cents() {
      return cents;
    }
  }

  static final class Fee {
    public long cents;
  }

  static final class Books {
    private final List<String> entries = new CopyOnWriteArrayList<>();

    @EscrowListener(topic = "default-transfers", group = "default-transfers", ordered = true)
    void transfer(String body) {
      entries.add("transfer " + body);
    }

    @EscrowListener(topic = "default-fees", group = "default-fees", attempts = 1)
    void fee(Fee fee) {
      entries.add("fee " + fee.cents);
    }

    @EscrowDeadLetters(of = "default-fees")
    void unreadable(String body) {
      entries.add("dead letter " + body);
    }
  }

  @Test
  void noAmountIsLostAndNoSendSurvivesItsRollback(TestServer.Running server) {
    application(server.address(), "default-books")
        .withUserConfiguration(Books.class)
        .run(context -> {
          OutgoingMessage transfers =
              context.getBean(EscrowTemplate.class).to("default-transfers").orderingKey("all");
          TransactionTemplate transaction =
              new TransactionTemplate(context.getBean(DataSourceTransactionManager.class));

          assertThatThrownBy(
                  () -> transaction.executeWithoutResult(_ -> transfers.send(new Transfer(100))))
              .hasMessageContaining("does not write the fields [cents]");
          transaction.executeWithoutResult(status -> {
            status.setRollbackOnly();
            assertThatThrownBy(CompletableFuture.runAsync(() -> transfers.send("undone"))::join)
                .hasMessageContaining("without a transaction");
          });
          transaction.executeWithoutResult(_ -> {
            context.getBean(EscrowTemplate.class).send("default-fees", "{\"amount\":100}");
            context.getBean(EscrowTemplate.class).send("default-fees", "{\"cents\":1}");
            transfers.send("last");
          });

          await()
              .atMost(AWAIT_TIMEOUT)
              .untilAsserted(() ->
                  assertThat(context.getBean(Books.class).entries)
                      .containsExactlyInAnyOrder(
                          "transfer last", "fee 1", "dead letter {\"amount\":100}"));
        });
  }

  @Test
  void aReceiverRunsNoRelayUntilItHasSent(TestServer.Running server) {
    ApplicationContextRunner receiver =
        application(server.address(), "default-receiver").withUserConfiguration(Receiver.class);
    receiver.run(context -> {
      context.getBean(ResumedTransactions.class).resume();
      Outbox outbox = context.getBean(Outbox.class);
      assertThat(outbox.flush(AWAIT_TIMEOUT)).isZero();
      assertThat(outbox.relays()).isEmpty();

      send(context, "default-notes");
      await()
          .atMost(AWAIT_TIMEOUT)
          .until(() -> !context.getBean(Receiver.class).received.isEmpty());
    });
    receiver.run(context -> {
      context.getBean(ResumedTransactions.class).resume();
      await().atMost(AWAIT_TIMEOUT).until(() -> !context.getBean(Outbox.class).relays().isEmpty());
    });
  }

  @Test
  void aSenderWhoseOutboxBelongsToAnotherClusterIsDownAndNotReady(TestServer.Running server) {
    application(server.address(), "default-shared")
        .run(blue -> {
          send(blue, "default-payments");
          assertThat(blue.getBean(Outbox.class).flush(AWAIT_TIMEOUT)).isZero();
          try (EscrowServer other = EscrowServer.start()) {
            application(other.address(), "default-shared")
                .withUserConfiguration(Sender.class)
                .run(green -> {
                  await()
                      .atMost(AWAIT_TIMEOUT)
                      .until(() -> ApplicationHealth.of(green).status(), "DOWN"::equals);
                  assertThat(ApplicationHealth.of(green).details().get("sends"))
                      .asString()
                      .contains("belongs to the cluster");
                  AvailabilityChangeEvent.publish(green, ReadinessState.ACCEPTING_TRAFFIC);
                  assertThat(green.getBean(ApplicationAvailability.class).getReadinessState())
                      .isEqualTo(ReadinessState.REFUSING_TRAFFIC);
                  assertThatThrownBy(() -> send(green, "default-payments"))
                      .hasMessageContaining("belongs to the cluster");
                });
          }
          assertThat(ApplicationHealth.of(blue).status()).isNotEqualTo("DOWN");
        });
  }

  @Test
  void aCertificateForAnotherHostIsRefused(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.installForAddress("elsewhere", "127.0.0.2");
    try (EscrowServer server =
        EscrowServer.start(
            "escrowmq.remoting.tls=enforced",
            "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
            "escrowmq.remoting.tls-key=" + certificates.key(),
            "escrowmq.remoting.tls-reload-interval=200ms")) {
      ApplicationContextRunner application =
          new ApplicationContextRunner()
              .withConfiguration(
                  AutoConfigurations.of(EscrowAutoConfiguration.class, SslAutoConfiguration.class))
              .withPropertyValues(
                  "escrowmq.client.servers=" + server.address(),
                  "escrowmq.client.ssl.bundle=servers",
                  "spring.ssl.bundle.pem.servers.truststore.certificate=file:"
                      + certificates.authority());

      application.run(context -> {
        assertThat(System.getProperties().stringPropertyNames())
            .noneMatch(it -> it.startsWith("tls.") || it.startsWith("io.netty.handler.ssl."));
        assertThat(TlsSystemConfig.tlsClientTrustCertPath).isNull();
        EscrowTemplate messages = context.getBean(EscrowTemplate.class);
        assertThatThrownBy(() -> messages.send("seed", "oats"))
            .isInstanceOf(SendFailedException.class);
        assertThat(ApplicationHealth.of(context).toString())
            .contains("DOWN", "name this host", "IP address 127.0.0.1");

        certificates.install("here");
        await()
            .atMost(AWAIT_TIMEOUT)
            .until(() -> ApplicationHealth.of(context).status(), "UP"::equals);
        messages.send("seed", "barley");
      });
    }
  }

  @Test
  void theCertificateMustNameTheAdvertisedAddress(@TempDir Path directory) throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    // Fits the name server at localhost, but not the advertised 127.0.0.1.
    certificates.installForAddress("named", "127.0.0.2,dns:localhost");
    try (EscrowServer server =
        EscrowServer.start(
            "escrowmq.remoting.tls=enforced",
            "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
            "escrowmq.remoting.tls-key=" + certificates.key())) {
      application(server.address().replace("127.0.0.1", "localhost"), "default-advertised")
          .withConfiguration(AutoConfigurations.of(SslAutoConfiguration.class))
          .withPropertyValues(
              "escrowmq.client.ssl.bundle=servers",
              "spring.ssl.bundle.pem.servers.truststore.certificate=file:"
                  + certificates.authority())
          .withUserConfiguration(Sender.class)
          .run(context -> {
            awaitReadiness(context, ReadinessState.REFUSING_TRAFFIC);
            assertThat(ApplicationHealth.of(context).details().get("sends"))
                .asString()
                .contains("cannot log in", "IP address 127.0.0.1");
          });
    }
  }

  @Test
  void aWrongSecretStopsOnlyASenderAndAForbiddenTopicNobody() throws Exception {
    try (ServerProcess server =
        ServerProcess.start(
            ServerProcess.newFolder("secret"),
            "--escrowmq.security.enabled=true",
            "--escrowmq.security.admin-user=admin",
            "--escrowmq.security.admin-secret=a-test-secret")) {
      ApplicationContextRunner application =
          application(server.nameServer(), "default-secret")
              .withPropertyValues(
                  "escrowmq.client.user=payer", "escrowmq.client.secret=the-new-secret");
      setSecretOfPayer(server, "the-old-secret");
      application.run(receiver ->
          assertThat(ApplicationHealth.of(receiver).details()).doesNotContainKey("sends"));
      application
          .withUserConfiguration(Sender.class)
          .run(context -> {
            awaitReadiness(context, ReadinessState.REFUSING_TRAFFIC);
            assertThat(ApplicationHealth.of(context).toString()).contains("DOWN", "cannot log in");

            setSecretOfPayer(server, "the-new-secret");
            awaitReadiness(context, ReadinessState.ACCEPTING_TRAFFIC);

            send(context, "forbidden");
            assertThat(context.getBean(Outbox.class).flush(Duration.ofSeconds(2))).isOne();
            assertThat(ApplicationHealth.of(context).status()).isNotEqualTo("DOWN");
          });
    }
  }

  private static void setSecretOfPayer(ServerProcess server, String secret) throws Exception {
    String admin = Base64.getEncoder().encodeToString("admin:a-test-secret".getBytes(UTF_8));
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(server.http() + "/api/v1/users/payer"))
            .header("Content-Type", "application/json")
            .header("Authorization", "Basic " + admin)
            .PUT(HttpRequest.BodyPublishers.ofString("{\"secret\":\"" + secret + "\"}"))
            .build();
    try (HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isBetween(200, 204);
    }
  }

  private static void awaitReadiness(ApplicationContext context, ReadinessState expected) {
    AvailabilityChangeEvent.publish(context, ReadinessState.ACCEPTING_TRAFFIC);
    await()
        .atMost(AWAIT_TIMEOUT)
        .until(context.getBean(ApplicationAvailability.class)::getReadinessState, expected::equals);
  }

  private static ApplicationContextRunner application(String servers, String database) {
    DataSource source =
        new DriverManagerDataSource("jdbc:h2:mem:" + database + ";DB_CLOSE_DELAY=-1");
    return new ApplicationContextRunner()
        .withConfiguration(AutoConfigurations.of(EscrowAutoConfiguration.class))
        .withPropertyValues("escrowmq.client.servers=" + servers)
        .withBean(DataSource.class, () -> source)
        .withBean(
            DataSourceTransactionManager.class, () -> new DataSourceTransactionManager(source));
  }

  private static void send(ApplicationContext context, String topic) {
    new TransactionTemplate(context.getBean(DataSourceTransactionManager.class))
        .executeWithoutResult(status -> context.getBean(EscrowTemplate.class).send(topic, "note"));
  }
}
