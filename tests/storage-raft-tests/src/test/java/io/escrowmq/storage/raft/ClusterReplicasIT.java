package io.escrowmq.storage.raft;

import static org.assertj.core.api.Assertions.assertThat;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardLease;
import io.escrowmq.spi.storage.ShardReplicas;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.ShardReplicas.Role;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.testkit.SampleMessages;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests the replica status that three servers report, and the choice of a successor for a shard.
 */
@Tag("campaign")
final class ClusterReplicasIT {

  /** Long enough that the servers never need to renew their registration. */
  private static final Duration LEASE = Duration.ofMinutes(10);

  @TempDir private Path folder;

  private final List<Endpoint> addresses = FreePorts.find(3);
  private final List<RaftCluster> servers = new ArrayList<>();
  private final List<RaftCluster> running = new ArrayList<>();

  @BeforeEach
  void start() {
    String members = addresses.stream().map(Endpoint::toString).collect(Collectors.joining(","));
    for (Endpoint address : addresses) {
      Map<String, String> options = new HashMap<>(SmallStores.OPTIONS);
      options.put("members", members);
      options.put("address", address.toString());
      options.put("election-timeout", "5000");
      StorageSettings settings =
          StorageSettings.defaults(folder.resolve(Integer.toString(address.getPort())))
              .withOptions(options);
      RaftCluster server = RaftCluster.open(settings, StorageContext.system(), 1);
      servers.add(server);
      running.add(server);
      server.register().announce(new ServerState(name(address), "", "", true), LEASE);
    }
  }

  @AfterEach
  void stop() {
    running.forEach(RaftCluster::close);
  }

  private static String name(Endpoint address) {
    return "server-" + address.getPort();
  }

  /** The lease that its leader takes. */
  private ShardLease awaitLease() {
    return await(() ->
        addresses.stream()
            .flatMap(it ->
                servers.get(addresses.indexOf(it)).leases().acquire(0, name(it), LEASE).stream())
            .findFirst());
  }

  private static <T> T await(Callable<Optional<T>> wish) {
    return Awaitility.await()
        .atMost(TestGroup.AWAIT_TIMEOUT)
        .until(wish, Optional::isPresent)
        .orElseThrow();
  }

  private void awaitReplicas(RaftCluster server, Map<String, Role> roles) {
    Awaitility.await()
        .atMost(TestGroup.AWAIT_TIMEOUT)
        .untilAsserted(() -> {
          ShardReplicas shard = server.replicas().getFirst();
          assertThat(shard.replicas())
              .extracting(Replica::member)
              .containsExactlyElementsOf(addresses.stream().map(Endpoint::toString).toList());
          assertThat(
                  shard.replicas().stream()
                      .filter(Replica::connected)
                      .collect(Collectors.toMap(Replica::server, Replica::role)))
              .isEqualTo(roles);
        });
  }

  /**
   * Otherwise the server's name server returns the old route until its next poll, a second later.
   */
  @Test
  void aServerIsToldWhereAnotherOneServesAShard() {
    ShardLease lease = awaitLease();
    RaftCluster leader = servers.get(names().indexOf(lease.server()));
    RaftCluster other = servers.get((servers.indexOf(leader) + 1) % servers.size());
    AtomicInteger told = new AtomicInteger();
    other.onChange(told::incrementAndGet);

    for (String address : List.of("host:1", "host:2", "host:3")) {
      int before = told.get();
      assertThat(leader.leases().renew(lease, address, LEASE)).isTrue();
      Awaitility.await()
          .atMost(TestGroup.AWAIT_TIMEOUT)
          .until(() ->
              told.get() > before && other.leases().shards().getFirst().address().equals(address));
    }
  }

  @Test
  void everyServerKnowsTheCopiesAndALeaderGoesWhereItIsWelcome() {
    ShardLease first = awaitLease();
    Map<String, Role> roles = new HashMap<>();
    addresses.forEach(it -> roles.put(name(it), Role.FOLLOWER));
    roles.put(first.server(), Role.LEADER);
    servers.forEach(server -> awaitReplicas(server, roles));

    RaftCluster leader = servers.get(names().indexOf(first.server()));
    QueueId queue = new QueueId("orders", 0);
    assertThat(
            leader
                .open(first)
                .write(WriteBatch.of(new Mutation.Append(queue, SampleMessages.sized(queue, 1000))))
                .toCompletableFuture())
        .succeedsWithin(TestGroup.AWAIT_TIMEOUT);

    // A second server accepts no shards either, so the third is the only possible successor.
    List<Endpoint> others =
        addresses.stream().filter(it -> !name(it).equals(first.server())).toList();
    RaftCluster drained = servers.get(addresses.indexOf(others.getFirst()));
    drained.register().announce(new ServerState(name(others.getFirst()), "", "", false), LEASE);
    Awaitility.await()
        .atMost(TestGroup.AWAIT_TIMEOUT)
        .until(() ->
            leader.register().servers().stream().filter(ServerState::takesShards).count() == 2);
    Awaitility.await()
        .atMost(TestGroup.AWAIT_TIMEOUT)
        .until(() -> leader.isWantedElsewhere(0, true));
    leader.leases().release(first);
    ShardLease second = awaitLease();
    assertThat(second.server()).isEqualTo(name(others.getLast()));
    assertThat(second.epoch()).isGreaterThan(first.epoch());

    // A stopped member does not respond, and falls further and further behind.
    running.remove(drained);
    drained.close();
    RaftCluster next = servers.get(names().indexOf(second.server()));
    Replica silent =
        await(() ->
            next.replicas().getFirst().replicas().stream()
                .filter(it -> !it.connected() && it.behindMs() > 0)
                .findFirst());
    assertThat(silent.member()).isEqualTo(others.getFirst().toString());
    assertThat(silent.role()).isEqualTo(Role.FOLLOWER);

    // A server is not cut off while two of the three are running, but it is when it is alone.
    assertThat(next.register().isCutOff()).isFalse();
    running.remove(leader);
    leader.close();
    Awaitility.await().atMost(TestGroup.AWAIT_TIMEOUT).until(next.register()::isCutOff);
  }

  private List<String> names() {
    return addresses.stream().map(ClusterReplicasIT::name).toList();
  }
}
