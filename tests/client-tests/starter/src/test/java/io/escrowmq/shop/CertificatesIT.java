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
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.health.contributor.Health;
import org.springframework.boot.health.contributor.HealthIndicator;
import org.springframework.boot.health.contributor.Status;
import org.springframework.context.ConfigurableApplicationContext;

/** Tests how an application reports expired certificates. */
@Tag("campaign")
final class CertificatesIT {

  private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(60);

  private static final Status DEGRADED = new Status("DEGRADED");

  @TempDir private Path directory;

  @Test
  void aWrongCertificateIsToldUntilItIsRenewed() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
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
                "--spring.ssl.bundle.pem.servers.truststore.certificate=file:"
                    + certificates.authority())) {
      EscrowListeners listeners = application.getBean(EscrowListeners.class);
      assertThat(await().atMost(AWAIT_TIMEOUT).until(listeners::problems, it -> !it.isEmpty()))
          .singleElement()
          .asString()
          .contains("validity check failed")
          .doesNotContain("no server answers");
      awaitHealth(application, DEGRADED, "CertificateExpiredException", "NotAfter");

      certificates.install("early", "-startdate", "+9d");
      awaitHealth(application, DEGRADED, "CertificateNotYetValidException");

      TestCertificates strangers =
          new TestCertificates(Files.createDirectory(directory.resolve("x")));
      strangers.install("stranger");
      Files.move(strangers.key(), certificates.key(), StandardCopyOption.REPLACE_EXISTING);
      Files.move(
          strangers.certificate(), certificates.certificate(), StandardCopyOption.REPLACE_EXISTING);
      awaitHealth(application, DEGRADED, "trusted by escrowmq.client.ssl.bundle", "CertPath");

      certificates.install("renewed");
      awaitHealth(application, Status.UP, server.address());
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
