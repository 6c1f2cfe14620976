package io.escrowmq.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The runbook for a lost majority, with real servers and the command line. */
@Tag("campaign")
final class RescueServerIT {
  @TempDir private Path directory;

  private static String freeAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private RunningServer start(String name, String members, String address) {
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + members,
        "--escrowmq.storage.raft.address=" + address,
        "--escrowmq.storage.raft.log-directory=" + directory.resolve("logs"),
        "--escrowmq.transactions.check-first=1s",
        "--escrowmq.transactions.check-interval=5s",
        "--escrowmq.cluster.shards=1",
        "--escrowmq.cluster.server-name=" + name);
  }

  private CliRun run(String server, String command) {
    return CliRun.of(
        Stream.concat(
                Stream.of(command.split(" ", -1)), Stream.of("--data=" + directory.resolve(server)))
            .toArray(String[]::new));
  }

  private static EscrowClient client(RunningServer server, Outcome answer) {
    NodeLifecycle node = server.context().getBean(NodeLifecycle.class);
    return EscrowClient.at("127.0.0.1:" + node.require().endpoints().get("nameServer").getPort())
        .timeout(Duration.ofMinutes(1))
        .transactions("bank", _ -> answer)
        .start();
  }

  private void awaitOutput(String server, String command, String pattern) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(run(server, command).out()).containsPattern(pattern));
  }

  @Test
  void theLastMemberServesWithItsSettingsAndTakesTheLostMemberBack() throws IOException {
    String first = freeAddress();
    String second = freeAddress();
    String all = first + "," + second + "," + freeAddress();
    try (RunningServer lost = start("first", first, first)) {
      try (EscrowClient client = client(lost, Outcome.UNKNOWN)) {
        client.send(Outgoing.to("orders", "replicated"));
        client.begin("t-1").sendAll(List.of(Outgoing.to("orders", "open")));
      }
      try (RunningServer _ = start("second", all, second)) {
        assertThat(run("first", "cluster member add " + second).out()).contains("has caught up");
        Path status = directory.resolve("second/raft/shard-0/agreement/member");
        Awaitility.await()
            .atMost(Duration.ofMinutes(2))
            .untilAsserted(() -> assertThat(status).hasContent("VOTER"));
        assertThat(run("second", "cluster rescue --yes").err()).contains("is open in process");
      }
      assertThat(run("second", "cluster rescue --yes").err()).contains("has not lost its majority");
    }
    assertThat(run("second", "cluster rescue --help").out()).contains("--shard", "--preview");
    assertThat(run("nowhere", "cluster rescue --yes").err()).contains("has no replicas");
    assertThat(run("second", "cluster rescue --preview").out())
        .containsPattern("NEWEST MESSAGE\\s+0 +20");
    assertThat(run("second", "cluster rescue").err()).contains("--yes");
    assertThat(run("second", "cluster rescue --yes --reason=fire").out()).contains("Rescued.");

    try (RunningServer survivor = start("second", all, second);
        EscrowClient client = client(survivor, Outcome.COMMIT)) {
      client.send(Outgoing.to("orders", "new"));
      awaitOutput("second", "tx list --state parked", "t-1");
      assertThat(run("second", "tx rearm --all --yes --reason=undecided").code()).isZero();
      List<String> received = new CopyOnWriteArrayList<>();
      client.listen(Listening.to("orders", "readers"), it -> received.add(it.text()));
      Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> received.size() >= 3);
      assertThat(received).containsExactlyInAnyOrder("replicated", "open", "new");
      awaitOutput("second", "audit --action cluster.rescue --json", "fire");
      awaitOutput("second", "recovery list --json", "BROKER_REWOUND");

      try (RunningServer _ = start("first", first, first)) {
        awaitOutput("second", "cluster member add " + first, "has caught up");
        assertThat(directory.resolve("first/raft/shard-0.generation-0/agreement/entries"))
            .isNotEmptyDirectory();
      }
    }
  }
}
