package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_16;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A fleet moves from Mosquitto with its files and certificates, and keeps Mosquitto's clients. */
final class MosquittoImportIT {

  @TempDir private Path folder;
  private RunningServer server;

  private record Result(int code, String output) {}

  private Process start(List<String> command) throws IOException {
    ProcessBuilder builder = new ProcessBuilder(command).directory(folder.toFile());
    builder.environment().putAll(Map.of("MQ_USER", "admin", "MQ_SECRET", "admin-secret"));
    return builder.redirectErrorStream(true).start();
  }

  private static Result resultOf(Process process) throws Exception {
    String output = new String(process.getInputStream().readAllBytes(), UTF_8).strip();
    return new Result(process.waitFor(), output);
  }

  private Result importFiles(String... options) throws Exception {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(
        List.of(
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            EscrowServer.class.getName()));
    command.addAll(List.of("cli", "user", "import", "--server", server.url()));
    command.addAll(List.of("--mosquitto-passwords", "passwd", "--mosquitto-acl", "acl"));
    command.addAll(List.of(options));
    return resultOf(start(command));
  }

  private Process mosquitto(String line) throws IOException {
    int port = server.node().endpoints().get("mqtt").getPort();
    String common = " -h 127.0.0.1 -p " + port + " --cafile ca.pem -V 5 -q 1";
    return start(List.of((line + common).split(" ", -1)));
  }

  private X509Bundle writeCertificate(String name, X509Bundle bundle) throws IOException {
    Files.writeString(folder.resolve(name + ".pem"), bundle.getCertificatePEM());
    Files.writeString(folder.resolve(name + ".key"), bundle.getPrivateKeyPEM());
    return bundle;
  }

  private static CertificateBuilder certificate(String name) {
    return new CertificateBuilder()
        .algorithm(CertificateBuilder.Algorithm.ecp256)
        .subject("CN=" + name);
  }

  private static String hashOf(String password) throws Exception {
    String salt = "twelve bytes";
    byte[] hash = MessageDigest.getInstance("SHA-512").digest((password + salt).getBytes(UTF_8));
    Base64.Encoder base64 = Base64.getEncoder();
    return "$6$" + base64.encodeToString(salt.getBytes(UTF_8)) + "$" + base64.encodeToString(hash);
  }

  private void writeFiles(int users) throws Exception {
    X509Bundle authority =
        writeCertificate(
            "ca", certificate("authority").setIsCertificateAuthority(true).buildSelfSigned());
    writeCertificate(
        "server", certificate("server").addSanIpAddress("127.0.0.1").buildIssuedBy(authority));
    writeCertificate("meter", certificate("meter").buildIssuedBy(authority));
    StringBuilder passwords = new StringBuilder("admin:" + hashOf("other") + "\n");
    StringBuilder acl = new StringBuilder("pattern readwrite dev/%u/#\r\n");
    for (int i = 1; i <= users; i++) {
      passwords.append("u%s:%s\n".formatted(i, hashOf("pw" + i)));
      acl.append("\r\nuser u%s\r\ntopic dev/+/temp\r\ntopic deny dev/vault/#\r\n".formatted(i));
    }
    Files.writeString(folder.resolve("passwd"), "\uFEFF" + passwords);
    Files.writeString(folder.resolve("acl"), acl, UTF_16);
  }

  private RunningServer startServer() {
    return RunningServer.start(
        folder.resolve("data"),
        "--escrowmq.storage.type=rocksdb",
        "--escrowmq.security.enabled=true",
        "--escrowmq.security.admin-user=admin",
        "--escrowmq.security.admin-secret=admin-secret",
        "--escrowmq.topics.auto-create=true",
        "--escrowmq.mqtt.tls-certificate=" + folder.resolve("server.pem"),
        "--escrowmq.mqtt.tls-key=" + folder.resolve("server.key"),
        "--escrowmq.mqtt.tls-client-authorities=" + folder.resolve("ca.pem"));
  }

  private void awaitSubscription(String user, String clientId) {
    await()
        .atMost(Duration.ofMinutes(1))
        .until(() ->
            server
                .node()
                .broker()
                .operations()
                .deviceAdmin()
                .find(user, clientId)
                .filter(session -> !session.filters().isEmpty())
                .isPresent());
  }

  @Test
  void importedUsersAndCertificatesWorkAfterARestart() throws Exception {
    importAndConnect(20);
  }

  @Test
  void aLaterImportRemovesOnlyTheRulesThatItShowsAndThatAreConfirmed() throws Exception {
    try (SqlTestServer secured = SqlTestServer.start(folder)) {
      String command = "user import --mosquitto-acl " + folder.resolve("acl");
      Files.writeString(
          folder.resolve("acl"),
          "user office\ntopic read m/#\npattern write m/%u/#\npattern deny m/+/firmware\n");
      secured.admin(command);
      Files.writeString(folder.resolve("acl"), "user display\ntopic read m/#\n");
      assertThat(secured.admin(command)).contains("create users/display", "+ allow Sub Path:m/#");
      assertThat(secured.admin(command, "--replace")).contains("No changes");
      Files.writeString(folder.resolve("acl"), "pattern read news/#\npattern deny news/drafts\n");
      secured.admin(command);
      assertThat(secured.admin(command)).contains("No changes");

      Files.writeString(
          folder.resolve("acl"), "user office\ntopic read o/#\npattern read news/#\n");
      assertThat(secured.mq(SqlTestServer.ADMIN, command, "--replace"))
          .startsWith("1")
          .contains("- deny Pub Path:m/+/firmware", "- allow Sub Path:m/#", "--yes");
      assertThat(secured.admin("acl list"))
          .contains("m/%u/#", "m/+/firmware", "news/drafts")
          .doesNotContain("o/#");
      secured.admin(command, "--replace", "--yes");
      assertThat(secured.admin("acl list")).contains("o/#", "news/#").doesNotContain("firmware");
    }
  }

  @Test
  @Tag("campaign")
  void aThousandUsersAreImported() throws Exception {
    importAndConnect(1_000);
  }

  private void importAndConnect(int users) throws Exception {
    boolean installed =
        Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
            .anyMatch(it -> Files.exists(Path.of(it, "mosquitto_rr")));
    if (!installed) {
      System.out.println("left out: MosquittoImportIT needs mosquitto-clients");
    }
    assumeTrue(installed);
    writeFiles(users);
    try (RunningServer first = startServer()) {
      server = first;
      assertThat(importFiles().output()).contains("operators of the server: admin", "--skip");
      assertThat(importFiles("--skip", "admin").output())
          .endsWith("imported %s users, %s rules and 1 patterns".formatted(users, 2 * users));
    }
    try (RunningServer second = startServer()) {
      server = second;
      String user = " -u u" + users + " -P pw" + users;
      String meter = " --cert meter.pem --key meter.key";
      Process panel = mosquitto("mosquitto_sub -t dev/# -i panel -C 1 -W 60 -F %t" + user);
      awaitSubscription("u" + users, "panel");

      assertThat(resultOf(mosquitto("mosquitto_pub -t dev/vault/temp -m 1" + user)).output())
          .contains("Not authorized");
      assertThat(resultOf(mosquitto("mosquitto_pub -t dev/u1/temp -m 1 -u u1 -P pw2")).code())
          .isNotZero();
      assertThat(resultOf(mosquitto("mosquitto_pub -t dev/meter/code -m 1" + meter)))
          .isEqualTo(new Result(0, ""));
      Process request =
          mosquitto("mosquitto_rr -t dev/meter/temp -e dev/meter/reply/temp -m 21 -W 60" + meter);
      assertThat(resultOf(panel)).isEqualTo(new Result(0, "dev/meter/temp"));
      assertThat(resultOf(mosquitto("mosquitto_pub -t dev/meter/reply/temp -m ok" + meter)))
          .isEqualTo(new Result(0, ""));
      assertThat(resultOf(request)).isEqualTo(new Result(0, "ok"));
    }
  }
}
