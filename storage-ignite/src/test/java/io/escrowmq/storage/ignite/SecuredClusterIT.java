package io.escrowmq.storage.ignite;

import static io.escrowmq.storage.ignite.TestStore.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.dev.ignite.DevIgnite;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A node with mutual TLS and authentication, which restarts with other durability settings. */
@Tag("ignite")
class SecuredClusterIT {

  private static final String PASSWORD = "test-password";

  @TempDir static Path directory;
  private static DevIgnite ignite;
  private static TestStore store;

  @BeforeAll
  static void start() throws Exception {
    String keys = createKeyStore("node.p12");
    int httpsPort;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      httpsPort = free.getLocalPort();
    }
    String file = "{ path = \"%s\", password = \"%s\" }".formatted(keys, PASSWORD);
    String tls =
        ".ssl { enabled = true, clientAuth = require, keyStore %s, trustStore %s }"
            .formatted(file, file);
    ignite =
        DevIgnite.start(
            1,
            "clientConnector" + tls,
            "rest" + tls,
            "rest { dualProtocol = true, ssl.port = " + httpsPort + " }",
            "storage.profiles.memory.engine = aimem");
    configure(
        "cluster",
        "ignite.security { enabled = true, authentication.providers.default.users.mq.password = \""
            + PASSWORD
            + "\" }");
    store =
        new TestStore(
                StorageSettings.defaults(directory).withOptions(ignite.engineOptions("secured")))
            .with("management-urls", "https://127.0.0.1:" + httpsPort)
            .with("partitions", "1")
            .with("write-deadline-ms", "60000")
            .with("username", "mq")
            .with("password", PASSWORD)
            .with("trust-store", keys)
            .with("trust-store-password", PASSWORD)
            .with("key-store", keys)
            .with("key-store-password", PASSWORD);
  }

  @AfterAll
  static void stop() {
    ignite.close();
  }

  @Test
  void wrongCredentialsAreRefusedWithTheCause() throws Exception {
    assertThatThrownBy(store.with("password", "wrong")::open)
        .hasMessage("Ignite refused the user name or the password");
    assertThatThrownBy(store.with("key-store-password", "wrong")::open)
        .hasMessageContaining("node.p12 cannot be read");
    assertThatThrownBy(store.with("trust-store", createKeyStore("other.p12"))::open)
        .isInstanceOfSatisfying(
            StorageException.class, e -> assertThat(e.remedy()).contains("trust-store"));
  }

  @Test
  void aVolatileProfileIsRefused() {
    assertThatThrownBy(store.with("storage-profile", "memory")::open)
        .hasMessageContaining("aimem, which is not persistent");
  }

  @Test
  void aNodeThatRestartsWithoutFsyncStopsDurableWrites() throws Exception {
    try (Storage storage = store.open()) {
      assertThat(storage.survives(Durability.DURABLE)).containsExactly(Mishap.SERVER_KILL);
      append(storage, "m0").join();
      configure("node", "ignite.raft.fsync = false");
      ignite.kill(0);
      ignite.restart(0);

      TestStore.awaitHealth(storage, health -> health.reason().contains("raft.fsync=false"));
      assertThatThrownBy(append(storage, "refused")::join)
          .hasMessageContainingAll("nothing was written", "node-0");
    }
    assertThatThrownBy(store::open).hasMessageContaining("raft.fsync=false");
    try (Storage storage =
        new TestStore(store.settings().withDurability(Durability.WRITTEN)).open()) {
      assertThat(storage.survives(Durability.DURABLE)).containsExactly(Mishap.SERVER_KILL);
      append(storage, "m1").join();
      assertThat(TestStore.texts(storage)).containsExactly("m0", "m1");
    }
  }

  private static void configure(String scope, String settings) throws Exception {
    HttpRequest request =
        HttpRequest.newBuilder(
                URI.create(ignite.managementUrls() + "/management/v1/configuration/" + scope))
            .version(HttpClient.Version.HTTP_1_1)
            .header("Content-Type", "text/plain")
            .header(
                "Authorization",
                "Basic "
                    + Base64.getEncoder().encodeToString(Bytes.utf8("mq:" + PASSWORD).toArray()))
            .method("PATCH", HttpRequest.BodyPublishers.ofString(settings))
            .build();
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
    }
  }

  private static String createKeyStore(String name) throws Exception {
    String file = directory.resolve(name).toString();
    List<String> command =
        new ArrayList<>(
            List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-keystore",
                file,
                "-storepass",
                PASSWORD));
    command.addAll(
        List.of("-genkeypair -keyalg EC -dname CN=node -ext san=ip:127.0.0.1".split(" ")));
    assertThat(new ProcessBuilder(command).start().waitFor()).isZero();
    return file;
  }
}
