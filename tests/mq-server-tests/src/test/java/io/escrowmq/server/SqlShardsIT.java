package io.escrowmq.server;

import static io.escrowmq.server.SqlTestServer.ADMIN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escrowmq.node.ClusterServer;
import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** SQL on two brokers, with authentication and enforced TLS. */
@Tag("campaign")
@Timeout(value = 10, unit = TimeUnit.MINUTES)
final class SqlShardsIT {
  private static final String SCRIPT =
      "CREATE TABLE sales (shop STRING, n INT); INSERT INTO totals SELECT shop, SUM(n) AS total FROM sales GROUP BY shop;";

  @Test
  void trialsAndChangesReachAllBrokers(@TempDir Path folder) throws Exception {
    try (SqlTestServer server = start(folder)) {
      ClusterServer cluster =
          (ClusterServer) server.server().context().getBean(NodeLifecycle.class).require();
      SqlTestServer.eventually(() -> server.admin("sql list"));
      server.admin("topic create sales");
      cluster
          .brokers()
          .forEach(broker ->
              server.admin("message send sales --broker " + broker, "{\"shop\":\"a\",\"n\":21}"));
      assertThat(server.admin("sql try -e", "SELECT n FROM sales")).contains("21\n21\n");

      assertThat(server.admin("sql apply sums -e", SCRIPT))
          .contains("version 1", "messages to read: 2");
      awaitTotal(server, 42);
      assertThat(server.admin("sql apply sums -e", SCRIPT)).contains("unchanged");

      String commented = "-- changed\n" + SCRIPT;
      server.admin("sql apply sums --broker " + cluster.brokerOf(1) + " -e", commented);
      assertThat(server.admin("sql list")).contains("half applied");
      assertThat(server.admin("sql apply sums -e", commented)).contains("version 2, applied");
      server.awaitJob("sums", "RUNNING");

      assertThatOnlyThePreviewedJobIsReplaced(server);

      server.admin("sql apply sums --reset --yes -e", SCRIPT.replace("SUM", "COUNT"));
      awaitTotal(server, 2);
      assertThat(server.admin("sql stop sums")).contains("is stopped");
      server.admin("sql delete sums --yes");
      assertThat(server.mq(ADMIN, "sql show sums")).startsWith("3 ");
      assertThat(server.get("/api/v1/streams")).doesNotContain("sums");
    }
  }

  private static void assertThatOnlyThePreviewedJobIsReplaced(SqlTestServer server)
      throws Exception {
    String path = "/api/v1/jobs/sums";
    String change = "{\"script\":\"/* %s */ " + SCRIPT + "\",%s}";
    assertThat(server.request("PUT", path, change.formatted("new", "\"contentVersion\":\"none\"")))
        .contains("VERSION_CHANGED");
    String version =
        JsonMapper.shared()
            .readTree(server.request("PUT", path, change.formatted("a", "\"preview\":true")))
            .path("contentVersion")
            .asString();
    String basedOn = "\"contentVersion\":\"" + version + "\"";
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Future<String>> answers =
          Stream.of("a", "b")
              .map(it ->
                  threads.submit(() -> server.request("PUT", path, change.formatted(it, basedOn))))
              .toList();
      assertThat(answers)
          .map(Future::get)
          .satisfiesExactlyInAnyOrder(
              it -> assertThat(it).contains("\"applied\":true"),
              it -> assertThat(it).contains("VERSION_CHANGED"));
    }
    assertThat(server.request("DELETE", path + "?contentVersion=" + version, ""))
        .contains("VERSION_CHANGED");
    server.awaitJob("sums", "RUNNING", "\"version\":3");
  }

  @Test
  void allBrokersStoreTheSameEpochOfADelivery(@TempDir Path folder) throws Exception {
    String script = "CREATE TABLE silent (n INT) WITH ('deliver-to' = 'hook');";
    try (SqlTestServer server = start(folder)) {
      ClusterServer cluster =
          (ClusterServer) server.server().context().getBean(NodeLifecycle.class).require();
      SqlTestServer.eventually(() -> server.admin("sql list"));
      server.admin("sql apply calls --broker " + cluster.brokerOf(1) + " -e", script);
      long first = epochs(cluster).getFirst();
      server.admin("sql apply calls -e", "-- changed\n" + script);
      assertThat(epochs(cluster)).containsExactly(first, first);
      server.admin("sql apply calls --reset --yes -e", script);
      assertThat(epochs(cluster))
          .hasSize(2)
          .containsOnly(epochs(cluster).getFirst())
          .doesNotContain(first);

      server.admin("sql stop calls");
      server.admin("sql apply calls -e", "-- stopped\n" + script);
      server.admin("topic create silent");
      cluster
          .brokers()
          .forEach(it -> server.admin("message send silent --broker " + it, "{\"n\":1}"));
      String change = "{\"script\":\"" + script.replace("silent", "other") + "\"}";
      assertThat(server.request("PUT", "/api/v1/jobs/calls?expected=1", change))
          .contains("MORE_THAN_EXPECTED", "lose 2 ");
      assertThat(server.request("PUT", "/api/v1/jobs/calls?expected=2", change))
          .contains("\"applied\":true");
    }
  }

  @Test
  void aJobContinuesOnAnAddedShard(@TempDir Path folder) throws Exception {
    String member = freeAddress();
    try (SqlTestServer server = start(folder, member, 1, false)) {
      SqlTestServer.eventually(() -> server.admin("topic create sales"));
      server.admin("topic create totals");
      server.admin("message send sales", "{\"shop\":\"a\",\"n\":21}");
      server.admin("sql apply sums -e", SCRIPT);
      awaitTotal(server, 21);
      assertThat(server.mq(ADMIN, "cluster grow --shards 2")).contains("nothing was changed");
    }
    try (SqlTestServer server = start(folder, member, 2, false)) {
      SqlTestServer.eventually(() -> server.admin("topic update sales --brokers all --yes"));
    }
    try (SqlTestServer formerSetting = start(folder, member, 1, false)) {
      SqlTestServer.eventually(() -> formerSetting.admin("sql list"));
      formerSetting.admin("message send sales --broker escrowmq-1", "{\"shop\":\"a\",\"n\":21}");
      awaitTotal(formerSetting, 42);
      formerSetting.awaitJob("sums", "RUNNING");
    }
  }

  /** The pause exceeds the usual timeouts of a forwarded request and of the command line. */
  @Test
  void aChangeWaitsForASlowPlanner(@TempDir Path folder) throws Exception {
    try (SqlTestServer server = start(folder)) {
      SqlTestServer.eventually(() -> server.admin("sql list"));
      server.admin("sql apply sums --preview -e", SCRIPT);
      long planner = SqlTestServer.childProcesses().getFirst().pid();
      signal("-STOP", planner);
      CompletableFuture<String> change =
          CompletableFuture.supplyAsync(
              () -> server.admin("sql apply sums -e", SCRIPT), Thread::startVirtualThread);

      assertThatThrownBy(() -> change.get(35, TimeUnit.SECONDS))
          .isInstanceOf(TimeoutException.class);
      signal("-CONT", planner);

      assertThat(change.get()).contains("version 1, applied");
    }
  }

  private static void signal(String signal, long pid) throws Exception {
    assertThat(new ProcessBuilder("kill", signal, Long.toString(pid)).start().waitFor()).isZero();
  }

  private static List<Long> epochs(ClusterServer cluster) {
    return NodeLifecycle.brokers(cluster).stream()
        .flatMap(it -> it.operations().jobs().list().stream())
        .flatMap(it -> it.plan().deliveryEpochs().stream())
        .toList();
  }

  private static void awaitTotal(SqlTestServer server, int total) {
    SqlTestServer.eventually(() ->
        assertThat(server.admin("sql try --last 2 -e", "SELECT total FROM totals"))
            .contains("\n" + total + "\n"));
  }

  private static String freeAddress() throws Exception {
    try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      return "127.0.0.1:" + socket.getLocalPort();
    }
  }

  private static SqlTestServer start(Path folder) throws Exception {
    return start(folder, freeAddress(), 2, true);
  }

  private static SqlTestServer start(Path folder, String member, int shards, boolean autoCreate)
      throws Exception {
    X509Bundle certificate =
        new CertificateBuilder()
            .subject("CN=broker.example")
            .setIsCertificateAuthority(true)
            .buildSelfSigned();
    // No test sends a message to this destination.
    Files.writeString(folder.resolve("secret"), "whsec_" + "A".repeat(32));
    Path destinations =
        Files.writeString(
            folder.resolve("destinations"),
            "hook.users=*\nhook.http.secret-file=secret\nhook.http.url=http://" + member);
    return SqlTestServer.start(
        folder,
        "--escrowmq.jobs.destinations-file=" + destinations,
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + member,
        "--escrowmq.cluster.shards=" + shards,
        "--escrowmq.topics.auto-create=" + autoCreate,
        "--escrowmq.cluster.lease=30s",
        "--escrowmq.jobs.plan-timeout=2m",
        "--escrowmq.remoting.tls=enforced",
        "--escrowmq.remoting.tls-certificate="
            + Files.writeString(folder.resolve("chain.pem"), certificate.getCertificatePEM()),
        "--escrowmq.remoting.tls-key="
            + Files.writeString(folder.resolve("key.pem"), certificate.getPrivateKeyPEM()));
  }
}
