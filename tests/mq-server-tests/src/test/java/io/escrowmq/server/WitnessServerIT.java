package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how a witness appears to operators, and how it responds although it stores no messages. */
final class WitnessServerIT {

  @TempDir private Path directory;

  private final List<String> members = new ArrayList<>();

  private RunningServer start(String name, boolean witness) throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      members.add("127.0.0.1:" + socket.getLocalPort());
    }
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + (members.size() == 2 ? three() : all()),
        "--escrowmq.storage.raft.address=" + members.getLast(),
        "--escrowmq.storage.raft.witness=" + witness,
        "--escrowmq.cluster.shards=1",
        "--escrowmq.cluster.server-name=" + name);
  }

  private String all() {
    return String.join(",", members);
  }

  /**
   * The settings must name an odd number of members. The last member is added later, on another
   * port.
   */
  private String three() {
    return all() + ",127.0.0.1:1";
  }

  private CliRun run(String server, String... command) {
    List<String> all = new ArrayList<>(List.of(command));
    all.add("--data=" + directory.resolve(server));
    return CliRun.of(all.toArray(String[]::new));
  }

  @Test
  @Tag("campaign") // Slow because it runs three servers.
  void aWitnessIsAddedAndAnswersLikeTheOthers() throws IOException {
    try (RunningServer _ = start("one", false);
        RunningServer _ = start("two", false)) {
      assertThat(run("one", "cluster", "member", "add", members.getLast()).code()).isZero();
      try (RunningServer _ = start("three", true)) {
        String witness = members.getLast();
        assertThat(run("one", "cluster", "member", "add", witness).err()).isEmpty();
        Awaitility.await("the witness to see that all is well")
            .atMost(Duration.ofMinutes(1))
            .untilAsserted(() -> {
              CliRun status = run("three", "cluster", "status");
              assertThat(status.out())
                  .containsPattern(witness + " +witness +up to date")
                  .contains("any one server may be stopped");
              assertThat(status.code()).isZero();
            });
        assertThat(run("two", "cluster", "member", "list").out())
            .containsPattern(witness + " +three\\S* +votes, witness");

        assertThat(run("three", "topic", "create", "orders").err()).isEmpty();
        assertThat(run("three", "topic", "list").out()).contains("orders");
        CliRun backup = run("three", "backup", "--to", "monday");
        assertThat(backup.code()).isNotZero();
        assertThat(backup.err()).contains("is a witness", "cluster status");
      }
      CliRun copy =
          CliRun.of(
              "storage",
              "copy",
              "--from",
              "raft:" + directory.resolve("three"),
              "--to",
              "commitlog:" + directory.resolve("single"));
      assertThat(copy.code()).isNotZero();
      assertThat(copy.err()).contains("the directory belongs to a witness, which has no messages");
    }
  }
}
