package io.escrowmq.shop;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.client.EscrowException;
import io.escrowmq.client.EscrowTransaction;
import io.escrowmq.client.EscrowTransactions;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.SystemTls;
import io.escrowmq.server.process.TestCertificates;
import io.escrowmq.spring.OutboxSettings;
import io.escrowmq.spring.ServerAddress;
import io.escrowmq.spring.TransactionMode;
import io.escrowmq.spring.internal.template.DefaultOutbox;
import io.escrowmq.test.EscrowServer;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.AlgorithmParameters;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import javax.crypto.Cipher;
import javax.crypto.EncryptedPrivateKeyInfo;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLServerSocket;
import javax.net.ssl.SSLSocket;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.netty.TlsSystemConfig;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.pem.PemSslStoreBundle;
import org.springframework.boot.ssl.pem.PemSslStoreDetails;

/**
 * Tests a process that configures TLS with the official client's system properties and a private
 * certificate.
 */
final class SystemTlsIT {

  @TempDir private Path directory;

  @AfterEach
  void forget() {
    TlsSystemConfig.tlsEnable = false;
    TlsSystemConfig.tlsClientTrustCertPath = null;
    TlsSystemConfig.tlsClientCertPath = null;
    TlsSystemConfig.tlsClientKeyPath = null;
    TlsSystemConfig.tlsClientKeyPassword = null;
  }

  @Test
  void theSettingsOfTheOfficialClientCount() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.install("both");
    TlsSystemConfig.tlsClientTrustCertPath = certificates.authority().toString();
    TlsSystemConfig.tlsEnable = true;
    TlsSystemConfig.tlsClientCertPath = certificates.certificate().toString();
    TlsSystemConfig.tlsClientKeyPassword = "sesame";
    SSLContext gateway =
        SslBundle.of(
                new PemSslStoreBundle(
                    PemSslStoreDetails.forCertificate("file:" + certificates.certificate())
                        .withPrivateKey("file:" + certificates.key()),
                    PemSslStoreDetails.forCertificate("file:" + certificates.authority())))
            .createSslContext();

    for (Path key : List.of(certificates.key(), encrypted(certificates.key(), "sesame"))) {
      TlsSystemConfig.tlsClientKeyPath = key.toString();
      assertThat(whoConnectsTo(gateway)).isEqualTo("CN=both");
    }
  }

  private static String whoConnectsTo(SSLContext gateway) throws IOException {
    try (SSLServerSocket port =
            (SSLServerSocket)
                gateway
                    .getServerSocketFactory()
                    .createServerSocket(0, 1, InetAddress.getLoopbackAddress());
        DefaultOutbox outbox =
            DefaultOutbox.create(
                ServerAddress.of("127.0.0.1:" + port.getLocalPort()),
                OutboxSettings.defaults("shop", TransactionMode.AFTER_COMMIT, false),
                Optional.empty())) {
      port.setNeedClientAuth(true);
      Thread.ofVirtual().start(outbox::connect);
      try (SSLSocket connection = (SSLSocket) port.accept()) {
        return connection.getSession().getPeerPrincipal().getName();
      }
    }
  }

  private Path encrypted(Path plain, String password) throws Exception {
    String algorithm = "PBEWithHmacSHA256AndAES_256";
    Cipher cipher = Cipher.getInstance(algorithm);
    cipher.init(
        Cipher.ENCRYPT_MODE,
        SecretKeyFactory.getInstance(algorithm)
            .generateSecret(new PBEKeySpec(password.toCharArray())));
    byte[] sealed =
        cipher.doFinal(
            Base64.getMimeDecoder().decode(Files.readString(plain).replaceAll("-----.*-----", "")));
    AlgorithmParameters parameters = AlgorithmParameters.getInstance("PBES2");
    parameters.init(cipher.getParameters().getEncoded());
    String text =
        Base64.getMimeEncoder()
            .encodeToString(new EncryptedPrivateKeyInfo(parameters, sealed).getEncoded());
    return Files.writeString(
        directory.resolve("sealed.key"),
        "-----BEGIN ENCRYPTED PRIVATE KEY-----\n"
            + text
            + "\n-----END ENCRYPTED PRIVATE KEY-----\n");
  }

  @Test
  void enablingTlsAloneTrustsNoUnknownCertificate() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.install("unknown");
    TlsSystemConfig.tlsTestModeEnable = true;
    TlsSystemConfig.tlsClientAuthServer = false;
    TlsSystemConfig.tlsClientTrustCertPath = null;
    try (EscrowServer server =
            EscrowServer.start(
                "escrowmq.remoting.tls=enforced",
                "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
                "escrowmq.remoting.tls-key=" + certificates.key());
        EscrowClient client =
            EscrowClient.at(server.address())
                .tls(SystemTls.context())
                .timeout(Duration.ofSeconds(3))
                .start()) {
      assertThatThrownBy(() -> client.send(Outgoing.to("salt", "rock salt")))
          .hasStackTraceContaining("unable to find valid certification path");
    }
  }

  @Test
  void transactionsOnTheOfficialClientVerifyTheChainAndTheHost() throws Exception {
    TestCertificates certificates = new TestCertificates(directory);
    certificates.installForAddress("named", "127.0.0.1");
    try (EscrowServer server =
        EscrowServer.start(
            "escrowmq.remoting.tls=enforced",
            "escrowmq.remoting.tls-certificate=" + certificates.certificate(),
            "escrowmq.remoting.tls-key=" + certificates.key())) {
      TlsSystemConfig.tlsClientTrustCertPath = certificates.authority().toString();
      try (EscrowClient light =
          EscrowClient.at(server.address()).tls(SystemTls.context()).start()) {
        light.send(Outgoing.to("salt", "first"));
      }
      transact(server.address(), "verified");

      String unnamed = server.address().replace("127.0.0.1", "localhost");
      assertThatThrownBy(() -> transact(unnamed, "of another host"))
          .isInstanceOf(EscrowException.class);

      TlsSystemConfig.tlsClientTrustCertPath = null;
      assertThatThrownBy(() -> transact(server.address(), "of an unknown authority"))
          .isInstanceOf(EscrowException.class);
      server.topic("salt").hasTexts("first", "verified");
    }
  }

  private static void transact(String nameServer, String text) throws Exception {
    try (EscrowTransactions transactions =
        EscrowTransactions.builder("millers", nameServer)
            .tls(true)
            .retryTimeout(Duration.ofSeconds(20))
            .start()) {
      EscrowTransaction transaction = transactions.open(text);
      transaction.send(new Message("salt", text.getBytes(UTF_8)));
      transaction.commit();
    }
  }
}
