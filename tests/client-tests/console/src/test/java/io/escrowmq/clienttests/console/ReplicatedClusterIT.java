package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.openqa.selenium.By;

/** The console of a cluster on {@code raft} with three members and two shards. */
@ExtendWith(SharedBrowserResolver.class)
final class ReplicatedClusterIT {

  private final List<ServerProcess> servers = new ArrayList<>();

  @AfterEach
  void stopServers() {
    servers.forEach(ServerProcess::kill);
  }

  @Test
  void showsTheReplicasAndALostMember(Browser browser) throws Exception {
    List<String> members = freeAddresses();
    members.forEach(member -> servers.add(launch(member, members)));
    servers.forEach(ServerProcess::awaitReady);
    browser.at(servers.getFirst().http() + "/console/");
    await("both shards to be served by their preferred leaders")
        .atMost(Duration.ofMinutes(3))
        .until(this::isSettled);

    browser.open("cluster");
    browser.sees("Where shards are stored", "leader", "follower");
    browser.sees(members.toArray(String[]::new));
    assertThat(browser.text()).containsSubsequence("Replicas", "Addresses of this server");
    browser.screenshot("cluster-raft");

    createsAndResizesATopic(browser);
    deliversADelayedMessageOfAnotherShard();
    namesTheOperatorOfADecision(browser);

    servers.getLast().kill();
    browser.open("cluster");
    browser.sees(members.getLast() + " unreachable", "leader");
    browser.screenshot("cluster-raft-lost");
  }

  /** Any member can win the first election, and later hands shard n to member n. */
  private boolean isSettled() {
    ServerProcess first = servers.getFirst();
    String status = first.get("/api/v1/cluster/status");
    return status.contains("\"broker\":\"escrowmq-0\",\"server\":\"server-0/")
        && status.contains("\"broker\":\"escrowmq-1\",\"server\":\"server-1/")
        && first.get("/api/v1/cluster").split("\"served\":true", -1).length == 3;
  }

  private static void createsAndResizesATopic(Browser browser) {
    By confirm = By.cssSelector("dialog button.primary");
    browser.open("topics");
    browser.click("New topic…");
    browser.write("name", "postings");
    browser.write("queues", "2");
    browser.sees("Queues on each broker", "4 queues in total");
    browser.screenshot("cluster-topic-create");
    browser.click(confirm);
    browser.click("Change…");
    browser.write("queues", "3");
    browser.sees("Ordering keys move");
    browser.click(confirm);
    browser.sees("Topic postings updated");
    browser.seesNoMore("Ordering keys move");
  }

  private void deliversADelayedMessageOfAnotherShard() throws Exception {
    RestUser rest = new RestUser(servers.getFirst().http());
    rest.send(
        201,
        "POST",
        "/messages?broker=escrowmq-1",
        "{'topic':'postings','body':'early','deliverAt':'%s'}"
            .formatted(Instant.now().plus(Duration.ofHours(1))));
    String deliver = "/delayed/" + RestUser.field(rest.get(200, "/delayed"), "id") + "/deliver";
    rest.send(200, "POST", deliver, "");
    rest.send(404, "POST", deliver, "");
    assertThat(rest.get(200, "/messages?topic=postings")).containsOnlyOnce("early");
  }

  /** The cluster does not authenticate users, so the dialog asks for a name. */
  private void namesTheOperatorOfADecision(Browser browser) throws Exception {
    String opened =
        new RestUser(servers.getFirst().http())
            .send(201, "POST", "/transactions", "{'group':'shop','key':'PAY-1'}");
    browser.open("transactions/" + RestUser.field(opened, "id"));
    browser.click("Roll back…");
    browser.write("reason", "ticket 9");
    browser.write("operator", "Ann");
    browser.sees("your name and your machine");
    browser.screenshot("input-operator");
    browser.enter("operator", "ann@desk");
    browser.sees("Rolled back");
  }

  private static List<String> freeAddresses() throws IOException {
    InetAddress loopback = InetAddress.getLoopbackAddress();
    try (ServerSocket first = new ServerSocket(0, 1, loopback);
        ServerSocket second = new ServerSocket(0, 1, loopback);
        ServerSocket third = new ServerSocket(0, 1, loopback)) {
      return List.of(first, second, third).stream()
          .map(it -> "127.0.0.1:" + it.getLocalPort())
          .toList();
    }
  }

  private static ServerProcess launch(String member, List<String> members) {
    return ServerProcess.launch(
        Path.of(System.getProperty("java.home"), "bin", "java"),
        ServerProcess.jar(),
        ServerProcess.newFolder("replicated").resolve("data"),
        List.of("-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"),
        List.of(
            "--escrowmq.storage.type=raft",
            "--escrowmq.storage.raft.ring-bytes=8MB",
            "--escrowmq.storage.raft.address=" + member,
            "--escrowmq.storage.raft.members=" + String.join(",", members),
            "--escrowmq.cluster.shards=2",
            "--escrowmq.cluster.server-name=server-" + members.indexOf(member)));
  }
}
