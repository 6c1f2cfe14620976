package io.escrowmq.crash;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.light.EscrowClient;
import io.escrowmq.light.Outgoing;
import io.escrowmq.server.process.MemberSettings;
import io.escrowmq.server.process.ServerProcess;
import io.escrowmq.server.process.SimulatedLine;
import io.escrowmq.server.process.TestCertificates;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** Compares the send rate of three members with and without a standby that is 50 ms away. */
@Tag("campaign")
@EnabledOnOs(OS.LINUX)
@Isolated
final class StandbyDistanceIT {

  private static final Duration PHASE =
      Duration.ofSeconds(Integer.getInteger("escrowmq.seconds", 5));
  private static final Duration ROUND_TRIP = Duration.ofMillis(100);
  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final int ROUNDS = 2;
  private static final String MEMBERS = "/api/v1/cluster/members";

  @TempDir Path directory;
  private final List<ServerProcess> servers = new ArrayList<>();
  private TestCertificates certificates;

  @AfterEach
  void stopServers() {
    servers.forEach(ServerProcess::close);
  }

  @Test
  void noSendWaitsForTheStandby() throws Exception {
    certificates = new TestCertificates(directory);
    certificates.install("member");
    List<List<String>> members = MemberSettings.of(1);
    for (List<String> settings : members) {
      launch("127.0.0.2", settings);
    }
    servers.forEach(ServerProcess::awaitReady);
    try (EscrowClient client =
        EscrowClient.at(servers.getFirst().nameServer()).timeout(TIMEOUT).start()) {
      long _ = sendsPerSecond(client);
      await("the first member to lead")
          .atMost(TIMEOUT)
          .until(() ->
              servers
                  .getFirst()
                  .get("/api/v1/cluster/status")
                  .contains("\"broker\":\"escrowmq-0\",\"server\":\"server-0/"));
      long without = 0;
      long with = 0;
      for (int round = 0; round < ROUNDS; round++) {
        without += sendsPerSecond(client);
        with += sendsPerSecondWithStandby(client, members.getFirst());
        System.out.printf(
            "measured: mean of %s rounds: %s sends/s without a standby, %s with one%n",
            round + 1, without / (round + 1), with / (round + 1));
      }
      assertThat((double) with / without).isGreaterThanOrEqualTo(0.9);
    }
  }

  private long sendsPerSecondWithStandby(EscrowClient client, List<String> memberSettings)
      throws IOException {
    int port;
    try (ServerSocket free = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      port = free.getLocalPort();
    }
    // With any other host name, the standby would also listen at the address of the delaying proxy.
    String address = "localhost:" + port;
    List<String> settings = new ArrayList<>(memberSettings);
    settings.removeIf(it -> it.contains(".address=") || it.contains(".server-name="));
    settings.addAll(
        List.of(
            "--escrowmq.storage.raft.standby=true",
            "--escrowmq.storage.raft.address=" + address,
            "--escrowmq.cluster.server-name=standby-" + port));
    ServerProcess member = servers.getFirst();
    try (SimulatedLine line =
            new SimulatedLine(new InetSocketAddress("127.0.0.2", port), () -> "127.0.0.1:" + port);
        ServerProcess standby = launch("127.0.0.1", settings)) {
      line.slowDown(125_000_000, ROUND_TRIP);
      standby.awaitReady();
      assertThat(
              member.request("POST", MEMBERS, "{\"member\":\"" + address + "\",\"standby\":true}"))
          .contains("\"members\"");
      await().atMost(TIMEOUT).until(() -> member.get(MEMBERS).contains("STANDBY"));
      long _ = sendsPerSecond(client);
      long bytesBefore = line.bytes();
      long rate = sendsPerSecond(client);
      assertThat(line.bytes() - bytesBefore)
          .as("replicated bytes")
          .isGreaterThan(rate * PHASE.toSeconds() * 100);
      assertThat(member.request("DELETE", MEMBERS + "/" + address, "")).contains("\"members\"");
      return rate;
    }
  }

  /**
   * Each server has its own hosts file, which resolves the standby's name to the delaying proxy for
   * the members.
   */
  private ServerProcess launch(String standbyIp, List<String> ownSettings) throws IOException {
    String name = "server-" + servers.size();
    Path hosts =
        Files.writeString(
            directory.resolve(name + ".hosts"),
            standbyIp + " localhost\n127.0.0.1 " + InetAddress.getLocalHost().getHostName());
    List<String> settings = new ArrayList<>(ownSettings);
    settings.addAll(
        List.of(
            "--escrowmq.storage.raft.tls-certificate=" + certificates.certificate(),
            "--escrowmq.storage.raft.tls-key=" + certificates.key(),
            "--escrowmq.storage.raft.tls-authority=" + certificates.authority()));
    servers.add(
        ServerProcess.launch(
            Path.of(System.getProperty("java.home"), "bin", "java"),
            ServerProcess.jar(),
            directory.resolve(name),
            List.of(
                "-Xmx512m",
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Djdk.net.hosts.file=" + hosts),
            settings));
    return servers.getLast();
  }

  /** One synchronous sender, whose rate shows any added latency. */
  private static long sendsPerSecond(EscrowClient client) {
    long sends = 0;
    for (long endNanos = System.nanoTime() + PHASE.toNanos();
        System.nanoTime() < endNanos;
        sends++) {
      client.send(Outgoing.to("orders", "x".repeat(100)));
    }
    return sends / PHASE.toSeconds();
  }
}
