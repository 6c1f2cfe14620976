package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.certificates.CertificateState;
import io.escrowmq.commandline.CliRun;
import io.escrowmq.server.tls.CertificateWatcher;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.time.Duration;
import java.util.Base64;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The command line client and a server whose REST API has TLS. */
final class TlsServerIT {

  private static final String PASSWORD = "a-password";
  private static final Duration AWAIT_TIMEOUT = Duration.ofMinutes(1);

  @TempDir private Path directory;

  @Test
  void theCommandLineKnowsTheServerByItsCertificate() throws Exception {
    Path keys = directory.resolve("keys.p12");
    // The certificate's name differs from the address to which the client connects.
    keytool(keys, "CN=mq.bank.example");
    Path certificate = directory.resolve("certificate.pem");
    Files.writeString(certificate, pem(keys));
    Path data = directory.resolve("data");
    try (RunningServer server =
        RunningServer.start(
            data,
            "--management.server.port=0",
            "--server.ssl.key-store=" + keys,
            "--server.ssl.key-store-password=" + PASSWORD)) {
      CliRun byDirectory = CliRun.of("topic", "list", "--data", data.toString());
      assertThat(byDirectory.code()).as(byDirectory.err()).isZero();

      String url = server.url().replace("http://", "https://");
      CliRun stranger = CliRun.of("topic", "list", "--server", url);
      assertThat(stranger.code()).isEqualTo(6);
      assertThat(stranger.err()).contains("certificate of " + url, "--ca FILE");
      CliRun known = CliRun.of("topic", "list", "--server", url, "--ca", certificate.toString());
      assertThat(known.code()).as(known.err()).isZero();

      Path other = directory.resolve("other.p12");
      keytool(other, "CN=127.0.0.1");
      Files.writeString(certificate, pem(other));
      String[] byOther = {"topic", "list", "--server", url, "--ca", certificate.toString()};
      assertThat(CliRun.of(byOther).code()).isEqualTo(6);

      CertificateWatcher watch = server.context().getBean(CertificateWatcher.class);
      Files.writeString(keys, "half of it");
      await().atMost(AWAIT_TIMEOUT).until(() -> warnings(watch) == 2);
      assertThat(byDirectory(data)).as("the old one is still shown").isZero();

      Files.copy(other, keys, StandardCopyOption.REPLACE_EXISTING);
      await().atMost(AWAIT_TIMEOUT).until(() -> CliRun.of(byOther).code() == 0);
      await().atMost(AWAIT_TIMEOUT).until(() -> byDirectory(data) == 0);
      await().atMost(AWAIT_TIMEOUT).until(() -> warnings(watch) == 0);
      assertThat(watch.states())
          .extracting(CertificateState::port)
          .containsExactly("the REST API", "the port for health and metrics");
    }
  }

  private static int byDirectory(Path data) {
    return CliRun.of("topic", "list", "--data", data.toString()).code();
  }

  private static long warnings(CertificateWatcher watch) {
    return watch.states().stream().filter(state -> state.warning().isPresent()).count();
  }

  private static void keytool(Path keys, String name) throws Exception {
    Process process =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                "server",
                "-keyalg",
                "EC",
                "-dname",
                name,
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD,
                "-keystore",
                keys.toString())
            .redirectErrorStream(true)
            .start();
    String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    assertThat(process.waitFor()).as(output).isZero();
  }

  private static String pem(Path keys) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    try (InputStream file = Files.newInputStream(keys)) {
      store.load(file, PASSWORD.toCharArray());
    }
    return "-----BEGIN CERTIFICATE-----\n"
        + Base64.getMimeEncoder().encodeToString(store.getCertificate("server").getEncoded())
        + "\n-----END CERTIFICATE-----\n";
  }
}
