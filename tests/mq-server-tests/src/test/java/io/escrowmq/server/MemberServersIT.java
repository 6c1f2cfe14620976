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

/** Adds and removes the members of a replicated store through the command line. */
@Tag("campaign")
final class MemberServersIT {

  @TempDir private Path directory;

  static List<String> freeAddresses(int count) throws IOException {
    List<ServerSocket> sockets = new ArrayList<>();
    try {
      while (sockets.size() < count) {
        sockets.add(new ServerSocket(0, 1, InetAddress.getLoopbackAddress()));
      }
      return sockets.stream().map(socket -> "127.0.0.1:" + socket.getLocalPort()).toList();
    } finally {
      for (ServerSocket socket : sockets) {
        socket.close();
      }
    }
  }

  private RunningServer start(String name, String member, List<String> members) {
    return RunningServer.start(
        directory.resolve(name),
        "--escrowmq.storage.type=raft",
        "--escrowmq.storage.raft.members=" + String.join(",", members),
        "--escrowmq.storage.raft.address=" + member,
        "--escrowmq.cluster.shards=1",
        "--escrowmq.cluster.server-name=" + name);
  }

  private CliRun member(String server, String... arguments) {
    List<String> all = new ArrayList<>(List.of("cluster", "member"));
    all.addAll(List.of(arguments));
    all.add("--data=" + directory.resolve(server));
    return CliRun.of(all.toArray(String[]::new));
  }

  private CliRun mq(String command) {
    return CliRun.of((command + " --data=" + directory.resolve("one")).split(" ", -1));
  }

  @Test
  void aRunningClusterGrowsOnlyWithConfirmation() throws Exception {
    String only = freeAddresses(1).getFirst();
    try (RunningServer server = start("one", only, List.of(only))) {
      Awaitility.await("the catalog")
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(mq("cluster grow --shards 2 --preview").out())
                  .containsPattern("1 +escrowmq-1 +" + only));
      assertThat(mq("cluster grow --shards 2").err()).contains("nothing was changed");
      assertThat(server.json("/api/v1/cluster/placement").path("mapped").asBoolean()).isFalse();

      CliRun grown = mq("cluster grow --shards 2 --yes --reason growth");

      assertThat(grown.code()).as(grown.err()).isZero();
      assertThat(grown.out()).contains("All 2 shards are served");
      assertThat(mq("cluster grow --shards 2").code()).isZero();
      assertThat(mq("cluster status").out())
          .containsPattern(only + " +one\\S* +- +2 +2 ")
          .containsPattern("1 +escrowmq-1 .* " + only);
      assertThat(mq("cluster shard move 1 --from %s --to %s --yes".formatted(only, only)).err())
          .contains("shard 1 is placed on " + only);
      assertThat(mq("audit --action=cluster.").out())
          .containsOnlyOnce("cluster.grow")
          .contains("growth");
      assertThat(server.request("GET", "/actuator/prometheus", "").body())
          .contains(
              "escrowmq_member_replicas 2.0",
              "escrowmq_shard_stored_bytes{shard=\"1\"}",
              "escrowmq_placement_problem_shards{code=\"MOVE_STALLED\"} 0.0");
    }
  }

  @Test
  void aServerIsAddedAndRemovedFromTheCommandLine() throws IOException {
    List<String> members = freeAddresses(3);
    String first = members.getFirst();
    String second = members.get(1);
    try (RunningServer _ = start("one", first, List.of(first));
        RunningServer _ = start("two", second, members)) {
      // Run while the store has one member. With two, the leader steps down whenever the other is
      // late, and the command then fails with "try again" before it checks the address.
      CliRun refused = member("one", "add", members.getLast());
      assertThat(refused.code()).isEqualTo(2);
      assertThat(refused.err())
          .contains("cannot reach the new member at", "Start its server first")
          .contains("all future members", "the current members are " + first + ".");

      CliRun added = member("one", "add", second, "--reason", "two are better");
      assertThat(added.err()).isEmpty();
      assertThat(added.out()).contains(second + " is a member and has caught up.");
      // The other server learns the membership from the leader, twice a second.
      Awaitility.await("both servers to say the same")
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() ->
              assertThat(member("two", "list").out())
                  .containsPattern(first + " +one\\S* +votes")
                  .containsPattern(second + " +two\\S* +votes"));

      // The command goes to the member that is removed, which forwards it to the leader.
      assertThat(member("two", "delete", second).out()).contains("is no longer a member");
      Awaitility.await("the one that goes to know it")
          .atMost(Duration.ofMinutes(1))
          .untilAsserted(() -> {
            CliRun status = CliRun.of("cluster", "status", "--data=" + directory.resolve("two"));
            assertThat(status.code()).isEqualTo(1);
            assertThat(status.out()).contains("was removed from the members", "two/raft first");
          });
      assertThat(
              CliRun.of(
                      "audit",
                      "--action=member.",
                      "--broker=escrowmq-0",
                      "--data=" + directory.resolve("one"))
                  .out())
          .contains("member.add", "member.remove", "two are better");
    }
  }
}
