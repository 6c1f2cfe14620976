package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.escrowmq.commandline.CliRun;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outcome;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.internal.outbox.OutboxBrokers;
import io.escrowmq.light.internal.outbox.RemoteOutboxBrokers;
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

/** The manual's steps for a second data centre, with real servers and the command line. */
@Tag("campaign")
final class StandbyServerIT {
  @TempDir private Path directory;

  private static String freeAddress() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private RunningServer start(String name, String member, String address) {
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + member,
        "--escrowmq.storage.raft.address=" + address,
        "--escrowmq.storage.raft.standby=" + !member.equals(address),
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
    int port =
        server
            .context()
            .getBean(NodeLifecycle.class)
            .require()
            .endpoints()
            .get("nameServer")
            .getPort();
    return EscrowClient.at("127.0.0.1:" + port)
        .timeout(Duration.ofMinutes(1))
        .transactions("bank", _ -> answer)
        .start();
  }

  /** Claims an outbox and appends a batch. Returns the identity of the previous batch. */
  private static String relay(EscrowClient client, long epoch, String identity) {
    OutboxBrokers brokers = new RemoteOutboxBrokers(client);
    OutboxBrokers.Lease lease = new OutboxBrokers.Lease("bank", epoch, "relay");
    String broker = brokers.brokers().join().getFirst();
    OutboxBrokers.Position position = brokers.claim(broker, lease).join();
    assertThat(
            brokers
                .append(broker, lease, position.sequence(), UTF_8.encode(identity), List.of())
                .join())
        .isInstanceOf(OutboxBrokers.Stored.class);
    return UTF_8.decode(position.lastBatch()).toString();
  }

  private void awaitOutput(String server, String command, String pattern) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(2))
        .pollInterval(Duration.ofSeconds(1))
        .untilAsserted(() -> assertThat(run(server, command).out()).containsPattern(pattern));
  }

  @Test
  void aPlannedSwitchKeepsEveryMessageAndOpensNoRecoveryEvent() throws IOException {
    String member = freeAddress();
    String standby = freeAddress();
    try (RunningServer first = start("first", member, member)) {
      try (EscrowClient client = client(first, Outcome.UNKNOWN)) {
        client.send(Outgoing.to("orders", "replicated"));
        client.begin("t-1").sendAll(List.of(Outgoing.to("orders", "open")));
      }
      try (RunningServer _ = start("second", member, standby)) {
        assertThat(run("first", "cluster member add --standby " + standby).out())
            .contains("has caught up");
        awaitOutput("second", "cluster status", "standby +up to date");
      }
    }
    assertThat(run("second", "cluster promote --no-loss").err()).contains("--yes");
    assertThat(run("second", "cluster promote --no-loss --yes").out())
        .contains("Promoted.")
        .doesNotContain("rewind");

    String promoted = freeAddress();
    try (RunningServer second = start("second", promoted, promoted);
        EscrowClient client = client(second, Outcome.COMMIT)) {
      client.send(Outgoing.to("orders", "new"));
      List<String> received = new CopyOnWriteArrayList<>();
      client.listen(Listening.to("orders", "readers"), it -> received.add(it.text()));
      Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> received.size() >= 3);
      assertThat(received).containsExactlyInAnyOrder("replicated", "open", "new");
      assertThat(run("second", "recovery list --json").out())
          .containsPattern("\"items\" *: *\\[ *]");
    }
  }

  @Test
  void anOpenTransactionIsParkedAfterAPromotionUntilItIsRearmed() throws IOException {
    String member = freeAddress();
    String standby = freeAddress();
    try (RunningServer first = start("first", member, member);
        EscrowClient client = client(first, Outcome.UNKNOWN)) {
      client.send(Outgoing.to("orders", "replicated"));
      assertThat(relay(client, 1, "replicated rows")).isEmpty();
      client.begin("t-1").sendAll(List.of(Outgoing.to("orders", "open")));
      try (RunningServer _ = start("second", member, standby)) {
        assertThat(run("first", "cluster member add --standby " + standby).out())
            .contains("has caught up");
        awaitOutput("second", "cluster status", "(?s)standby +up to date.*no failover");
        assertThat(run("second", "cluster promote --yes").err()).contains("is open in process");
      }
      client.send(Outgoing.to("orders", "lost"));
      assertThat(relay(client, 2, "lost rows")).isEqualTo("replicated rows");
      awaitOutput("first", "cluster status", "standby " + standby + " is [0-9]+ s behind");
    }
    assertThat(run("second", "cluster promote --preview").out()).contains("NEWEST MESSAGE");
    assertThat(run("second", "cluster promote").err()).contains("--yes");
    assertThat(run("second", "cluster promote --yes").out())
        .contains("Promoted.", "./mq streams resume");

    String promoted = freeAddress();
    try (RunningServer second = start("second", promoted, promoted);
        EscrowClient client = client(second, Outcome.COMMIT)) {
      client.send(Outgoing.to("orders", "new"));
      assertThat(relay(client, 2, "new rows")).isEqualTo("replicated rows");
      awaitOutput("second", "tx list --state parked", "t-1");
      assertThat(run("second", "tx rearm --all --yes --reason=undecided").code()).isZero();
      List<String> received = new CopyOnWriteArrayList<>();
      client.listen(Listening.to("orders", "readers"), it -> received.add(it.text()));
      Awaitility.await().atMost(Duration.ofMinutes(2)).until(() -> received.size() >= 3);
      assertThat(received).containsExactlyInAnyOrder("replicated", "open", "new");
      awaitOutput("second", "audit --action storage.rewind", "storage.rewind");
      assertThat(run("second", "cluster member add " + member).err()).contains("another port");
    }
  }
}
