package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.TestCertificates;
import io.escrowmq.shop.ServerOfATestIT.Early;
import io.escrowmq.spring.EscrowListeners;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.test.EscrowServer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests how an application reports expired certificates. */
@ExtendWith(OutputCaptureExtension.class)
@Tag("campaign")
final class CertificatesIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private static final Status DEGRADED = new Status("DEGRADED");

  @TempDir private Path directory;

  @Test
  void aWrongCertificateIsToldUntilItIsRenewed(CapturedOutput output) throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.install("old", "-startdate", "-9d", "-validity", "2");
    // The certificate is its own trust anchor, so the trusted copy has expired too.
    Path trusted = Files.copy(certificates.certificate(), directory.resolve("trusted.pem"));
    Files.write(trusted, Files.readAllBytes(certificates.authority()), StandardOpenOption.APPEND);
    certificates.install("forgotten", "-startdate", "-9d", "-validity", "2");
    try (EscrowServer server =
            EscrowServer.start(
                "escrowmq.remoting.tls=enforced",
                "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
                "escrowmq.remoting.tls-key=" + certificates.key(),
                "escrowmq.remoting.tls-reload-interval=200ms");
        ConfigurableApplicationContext application =
            SpringApplication.run(
                Early.class,
                "--escrowmq.client.servers=" + server.address(),
                "--escrowmq.client.ssl.bundle=servers",
                "--escrowmq.client.send.without-transaction=outbox",
                "--spring.ssl.bundle.pem.servers.truststore.certificate=file:" + trusted)) {
      EscrowListeners listeners = application.getBean(EscrowListeners.class);
      assertThat(await().atMost(AWAIT_TIMEOUT).until(listeners::problems, it -> !it.isEmpty()))
          .singleElement()
          .asString()
          .contains("CN=forgotten", "expired on 20", "renew it on the server")
          .doesNotContain("no server answers");
      awaitHealth(application, DEGRADED, "CN=forgotten", "expired on 20");
      await()
          .atMost(AWAIT_TIMEOUT)
          .untilAsserted(() ->
              assertThat(output)
                  .contains("No connection to a server: the certificate CN=forgotten")
                  .containsPattern("truststore .* has CN=old, which expired on 20"));

      certificates.install("early", "-startdate", "+9d");
      awaitHealth(application, DEGRADED, "CN=early", "is not valid before 20");

      TestCertificates strangers =
          new TestCertificates(Files.createDirectory(directory.resolve("x")));
      strangers.install("stranger");
      Files.move(strangers.key(), certificates.key(), StandardCopyOption.REPLACE_EXISTING);
      Files.move(
          strangers.certificate(), certificates.certificate(), StandardCopyOption.REPLACE_EXISTING);
      awaitHealth(application, DEGRADED, "CN=stranger", "does not know", "valid until 20");

      certificates.install("renewed");
      awaitHealth(application, Status.UP, "CN=old");
      application.getBean(EscrowTemplate.class).send("seed", "barley");
      await()
          .atMost(AWAIT_TIMEOUT)
          .until(() -> application.getBean(Early.class).heard().contains("barley"));
    }
  }

  private static void awaitHealth(
      ConfigurableApplicationContext application, Status status, String... words) {
    await()
        .atMost(AWAIT_TIMEOUT)
        .untilAsserted(() -> {
          Health health =
              application.getBean("escrowmqHealthIndicator", HealthIndicator.class).health();
          assertThat(health.toString()).contains(words);
          assertThat(health.getStatus()).isEqualTo(status);
        });
  }
}
