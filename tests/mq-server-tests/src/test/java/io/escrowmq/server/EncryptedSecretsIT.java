package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.node.NodeStartException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.Assertions;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The procedures of {@code docs/operating/encryption.md}, as an operator follows them. */
final class EncryptedSecretsIT {

  private static final String OLD = "AAECAwQFBgcICQoLDA0ODxAREhMUFRYXGBkaGxwdHh8=";
  private static final String OLD_ID = "3f72e6f9b3f1627f";
  private static final String NEW = "ab".repeat(32);
  private static final String SECRET = "the-secret-of-app";
  private static final String KEY_FILE = "--escrowmq.security.encryption-key-file=";
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  @TempDir private Path directory;

  @Test
  void aCopyOfAnEncryptedStoreHasNoPlaintextAndNeedsTheKey() throws Exception {
    String engine = "--escrowmq.storage.type=commitlog";
    String ring = "--escrowmq.storage.commitlog.ring-bytes=16MB";
    try (RunningServer server =
        RunningServer.start(directory.resolve("one"), engine, ring, keys("one", "plaintext"))) {
      createUser(server);
      assertThat(run("one", "doctor").out()).containsPattern("users' secrets +1 stored unenc");
      assertThat(run("one", "user", "keys").out()).containsPattern("plaintext +1 +active +1 ");

      keys("one", "half of a k");
      CliRun broken = run("one", "user", "keys");
      assertThat(broken.code()).isOne();
      assertThat(broken.out()).contains("line 1 is not a key").doesNotContain("half of");
      assertThat(run("one", "cluster", "status").code()).isOne();
    }
    try (RunningServer _ =
        RunningServer.start(directory.resolve("one"), engine, ring, keys("one", OLD, NEW))) {
      assertThat(run("one", "user", "keys").out())
          .containsPattern(OLD_ID + " +1 +active +1 ")
          .containsPattern(" +2 +unused +0 ");
    }
    Path copy = directory.resolve("copy");
    String from = "commitlog:" + directory.resolve("one");
    CliRun copied = CliRun.of("storage", "copy", "--from", from, "--to", "commitlog:" + copy);
    assertThat(copied.code()).as(copied.err()).isZero();
    assertThat(filesWithTheSecret(directory.resolve("one"))).as("the old log").isNotEmpty();
    assertThat(filesWithTheSecret(copy)).isEmpty();

    assertThat(refusal(() -> RunningServer.start(copy, engine, ring, keys("copy", NEW))).why())
        .contains("encrypted with key " + OLD_ID);
    try (RunningServer server = RunningServer.start(copy, engine, ring, keys("copy", NEW, OLD))) {
      assertThat(server.node().broker().authority().principal("app").orElseThrow().knows(SECRET))
          .isTrue();
    }
  }

  @Test
  @Tag("campaign") // waits for three servers to read their key files
  void threeMembersRotateAndReportAMemberThatLacksTheKey() throws Exception {
    List<String> names = List.of("one", "two", "three");
    List<String> members = List.of(freeAddress(), freeAddress(), freeAddress());
    try (RunningServer one = member("one", members, 0);
        RunningServer _ = member("two", members, 1);
        RunningServer _ = member("three", members, 2)) {
      await().atMost(TIMEOUT).until(() -> run("one", "cluster", "status").code() == 0);
      await().atMost(TIMEOUT).untilAsserted(() -> createUser(one));

      keys("one", NEW, OLD);
      keys("two", NEW, OLD);
      await()
          .atMost(TIMEOUT)
          .untilAsserted(() ->
              assertThat(run("three", "cluster", "status").out()).contains("has only " + OLD_ID));
      assertThat(run("three", "user", "keys").out()).contains("missing");

      keys("three", NEW, OLD);
      for (String name : names) {
        await()
            .atMost(TIMEOUT)
            .untilAsserted(() ->
                assertThat(run(name, "user", "keys").out())
                    .containsPattern(OLD_ID + " +2 +unused"));
      }
      for (String name : names) {
        keys(name, NEW);
      }
      assertThat(run("one", "cluster", "drain").err()).isEmpty();
      for (int shard = 0; shard < names.size(); shard++) {
        String path = "/api/v1/users/app?broker=" + broker(one, shard);
        await().atMost(TIMEOUT).until(() -> one.get(path).body().contains("\"enabled\":true"));
      }
    }
  }

  private static String broker(RunningServer server, int shard) throws Exception {
    return server.json("/api/v1/cluster").path("brokers").path(shard).path("name").asString();
  }

  private RunningServer member(String name, List<String> members, int index) throws IOException {
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + String.join(",", members),
        "--escrowmq.storage.raft.address=" + members.get(index),
        "--escrowmq.cluster.shards=3",
        "--escrowmq.cluster.server-name=" + name,
        keys(name, OLD));
  }

  private static String freeAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  /** Writes a server's key file, and returns the argument that names the file. */
  private String keys(String server, String... lines) throws IOException {
    return KEY_FILE + Files.write(directory.resolve(server + ".keys"), List.of(lines));
  }

  private static void createUser(RunningServer server) throws Exception {
    var response = server.request("PUT", "/api/v1/users/app", "{\"secret\":\"" + SECRET + "\"}");
    assertThat(response.statusCode()).as(response.body()).isBetween(200, 201);
  }

  private CliRun run(String server, String... command) {
    List<String> all = new ArrayList<>(List.of(command));
    all.add("--data=" + directory.resolve(server));
    return CliRun.of(all.toArray(String[]::new));
  }

  private static NodeStartException refusal(ThrowingCallable start) {
    Throwable failure = Assertions.catchThrowable(start);
    while (failure != null && !(failure instanceof NodeStartException)) {
      failure = failure.getCause();
    }
    assertThat(failure).isNotNull();
    return (NodeStartException) failure;
  }

  private static List<Path> filesWithTheSecret(Path store) throws IOException {
    List<Path> found = new ArrayList<>();
    try (Stream<Path> files = Files.walk(store)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        try (var in = Files.newInputStream(file)) {
          // Segments are allocated in advance, and this test fills only their beginning.
          if (new String(in.readNBytes(1 << 20), ISO_8859_1).contains(SECRET)) {
            found.add(file);
          }
        }
      }
    }
    return found;
  }
}
