package io.escrowmq.shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.TestCertificates;
import io.escrowmq.shop.ServerOfATestIT.Mill;
import io.escrowmq.spring.EscrowTemplate;
import io.escrowmq.spring.SendFailedException;
import io.escrowmq.test.EscrowServer;
import java.nio.file.Path;
import java.time.Duration;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.ConfigurableApplicationContext;

/** A server that takes encrypted connections only, and an application with an SSL bundle. */
@Tag("campaign")
final class EncryptedIT {

  @TempDir private Path directory;

  @Test
  void anSslBundleIsEnough() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.install("server");
    try (EscrowServer server = server(certificates);
        ConfigurableApplicationContext plain = application(server);
        ConfigurableApplicationContext encrypted = trusting(server, certificates)) {
      encrypted.getBean(Mill.class).grind("salt", "rock salt");
      server.topic("salt").hasTexts("rock salt");
      encrypted.getBean(EscrowTemplate.class).send("salt", "sea salt");
      server.topic("salt").hasTexts("rock salt", "sea salt");
      assertThatThrownBy(() -> plain.getBean(EscrowTemplate.class).send("salt", "smuggled"))
          .isInstanceOf(SendFailedException.class);
    }
  }

  /** Released applications rely on the starter's rule, which is that of the official client. */
  @Test
  void theStarterAndTheLightClientRefuseTheCertificateOfAnotherHost() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.installForAddress("neighbour", "127.0.0.2");
    try (EscrowServer server = server(certificates);
        ConfigurableApplicationContext encrypted = trusting(server, certificates)) {
      assertThatThrownBy(() -> encrypted.getBean(EscrowTemplate.class).send("salt", "sea salt"))
          .isInstanceOf(SendFailedException.class);

      SSLContext tls = encrypted.getBean(SslBundles.class).getBundle("servers").createSslContext();
      try (EscrowClient light =
          EscrowClient.at(server.address()).tls(tls).timeout(Duration.ofSeconds(5)).start()) {
        assertThatThrownBy(() -> light.send(Outgoing.to("salt", "rock salt")))
            .hasStackTraceContaining("No subject alternative names matching IP address");
      }
      server.topic("salt").isEmpty();
      assertThat(System.getProperty("io.netty.handler.ssl.defaultEndpointVerificationAlgorithm"))
          .as("the host name check of the JVM's other clients")
          .isNull();
    }
  }

  private static EscrowServer server(TestCertificates certificates) {
    return EscrowServer.start(
        "escrowmq.remoting.tls=enforced",
        "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
        "escrowmq.remoting.tls-key=" + certificates.key());
  }

  private static ConfigurableApplicationContext trusting(
      EscrowServer server, TestCertificates certificates) {
    return application(
        server,
        "--escrowmq.client.ssl.bundle=servers",
        "--spring.ssl.bundle.pem.servers.truststore.certificate=file:" + certificates.authority());
  }

  private static ConfigurableApplicationContext application(
      EscrowServer server, String... settings) {
    SpringApplication application = new SpringApplication(Mill.class);
    String[] all = new String[settings.length + 4];
    all[0] = "--escrowmq.client.servers=" + server.address();
    all[1] = "--spring.sql.init.mode=always";
    all[2] = "--spring.application.name=encrypted";
    all[3] = "--escrowmq.client.send.without-transaction=direct";
    System.arraycopy(settings, 0, all, 4, settings.length);
    return application.run(all);
  }
}
