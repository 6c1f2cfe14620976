package io.escrowmq.server.rest.servers;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.RunningServer;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.ServerAddresses;
import io.escrowmq.server.ServerVersion;
import io.escrowmq.server.rest.AnsweredBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.SilentBrokers;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.security.Role;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RestController;

/** Reports this server's identity, addresses and health. */
@RestController
@RequiresRole(Role.LOOK)
@AnsweredBy(AnsweredBy.RouteTarget.THIS_SERVER)
@RequestMapping("/api/v1/cluster")
record ClusterController(
    NodeLifecycle lifecycle, ServerAddresses addresses, ServerVersion version) {

  /** Statistics need the stores, and a store that is down answers only with its timeout. */
  private static final Duration STATISTICS_TIMEOUT = Duration.ofSeconds(10);

  private static final Duration STATISTICS_TIMEOUT_IN_OUTAGE = Duration.ofSeconds(1);

  /**
   * A summary of the server.
   *
   * @param disposable whether the store is for development or a test, as with {@code --dev}
   * @param statistics empty if a store has not answered in time
   */
  record ClusterView(
      String cluster,
      String broker,
      String advertised,
      String version,
      String storage,
      boolean disposable,
      Durability durability,
      List<Mishap> survives,
      NodeHealth health,
      Map<String, String> endpoints,
      Map<String, Long> statistics,
      List<Member> servers,
      List<BrokerView> brokers) {}

  /** One of the servers that share a store. */
  record Member(String name, String nameServer, String http) {}

  /** A broker of the cluster. */
  record BrokerView(String name, String server, String address, boolean served) {}

  /** Returns this server's identity, addresses and health. */
  @GetMapping
  ClusterView cluster() {
    RunningServer node = lifecycle.require();
    NodeHealth health = node.health();
    List<String> silent = SilentBrokers.of(node);
    BrokerIdentity identity = node.services().identity();
    return new ClusterView(
        identity.cluster(),
        identity.name(),
        identity.address().getHostString() + ":" + identity.address().getPort(),
        version.text(),
        node.settings().storageType(),
        node.settings().broker().disposable(),
        node.settings().storage().durability(),
        node.survives().stream().sorted().toList(),
        health,
        addresses.of(node),
        statistics(
            node,
            health.reason().isEmpty() && silent.isEmpty()
                ? STATISTICS_TIMEOUT
                : STATISTICS_TIMEOUT_IN_OUTAGE),
        servers(node),
        brokers(node, silent));
  }

  private static Map<String, Long> statistics(RunningServer node, Duration timeout) {
    return CompletableFuture.<Map<String, Long>>supplyAsync(
            node::statistics, Thread::startVirtualThread)
        .completeOnTimeout(Map.of(), timeout.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }

  private static List<Member> servers(RunningServer node) {
    return node instanceof ClusterServer cluster
        ? cluster.servers().stream()
            .map(server -> new Member(server.name(), server.address(), server.http()))
            .toList()
        : List.of();
  }

  private static List<BrokerView> brokers(RunningServer node, List<String> silent) {
    return node instanceof ClusterServer cluster
        ? cluster.shards().stream()
            .map(shard ->
                new BrokerView(
                    cluster.brokerOf(shard.shard()),
                    shard.server(),
                    shard.address(),
                    !silent.contains(cluster.brokerOf(shard.shard()))))
            .toList()
        : List.of();
  }
}
