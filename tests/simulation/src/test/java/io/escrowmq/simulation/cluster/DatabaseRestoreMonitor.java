package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.incarnations.ShardHistory;
import io.escrowmq.broker.recovery.RecoveryEvent;
import io.escrowmq.broker.recovery.RecoveryKind;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.storage.Bytes;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Checks that the restore of one database undoes no catalog change that the other database has, and
 * rewinds none of the other database's shards.
 */
final class DatabaseRestoreMonitor {
  private static final int MAX_PAUSE_MS = 700;

  private final SimulatedCluster cluster;
  private final List<Change> changes = new ArrayList<>();
  private final Set<String> restored = new HashSet<>();
  private final Set<String> declared = new HashSet<>();
  private boolean hadOutage;
  private boolean hadUndeclaredRestore;

  /** A change that all shards have applied, and the databases that have not gone back since. */
  private record Change(String description, Predicate<View> holds, Set<String> databases) {}

  /** The users and layouts that a broker or a server presents to clients. */
  private record View(BrokerServices services, Function<String, Optional<TopicLayout>> layouts) {}

  DatabaseRestoreMonitor(SimulatedCluster cluster) {
    this.cluster = cluster;
  }

  void start() {
    cluster.repeatOnEachShard("catalog-monitor", MAX_PAUSE_MS, this::check);
  }

  void onRevoked(String user) {
    add("the revocation of " + user, it -> it.services().authority().principal(user).isEmpty());
  }

  void onResized(String topic, int version) {
    add(
        "layout %d of %s".formatted(version, topic),
        it ->
            it.layouts().apply(topic).map(TopicLayout::version).orElse(TopicLayout.FIRST_VERSION)
                >= version);
  }

  private void add(String description, Predicate<View> holds) {
    changes.add(
        new Change(description, holds, new HashSet<>(cluster.database().databaseOfEachShard())));
  }

  void onOutage() {
    hadOutage = true;
  }

  void onRestored(String database, boolean isDeclared) {
    hadOutage |= !restored.isEmpty();
    hadUndeclaredRestore |= !isDeclared;
    restored.add(database);
    boolean _ = isDeclared ? declared.add(database) : declared.remove(database);
    changes.forEach(it -> it.databases().remove(database));
    changes.removeIf(it -> it.databases().isEmpty());
  }

  /** A shard that does not know of its restore serves while the other database is down. */
  private void check(ClusterClient client, int shard) {
    List<Change> due = List.copyOf(changes);
    client.call(
        shard,
        broker ->
            DatabaseOperator.requireServing(broker)
                .thenApply(_ ->
                    (hadUndeclaredRestore && (hadOutage || isAnyDown()))
                        || holds(due, viewOf(broker), "shard " + shard)));
  }

  private boolean isAnyDown() {
    return cluster.database().names().stream().anyMatch(cluster.database()::isDown);
  }

  private static View viewOf(MessageBroker broker) {
    return new View(broker, broker.topics()::layout);
  }

  private static View viewOf(ClusterServer server) {
    return new View(server.services(), server.routes()::layout);
  }

  private boolean holds(List<Change> due, View view, String place) {
    for (Change change : due) {
      Invariant.CATALOG.require(
          change.holds().test(view) || change.databases().isEmpty(),
          "%s serves without %s",
          place,
          change.description());
    }
    return true;
  }

  /** Checks the final state. */
  void recount(List<RecoveryEvent> events) {
    List<String> reported =
        events.stream()
            .filter(it -> it.kind() == RecoveryKind.BROKER_REWOUND)
            .map(it -> it.subject().isEmpty() ? SharedDatabase.HOME : it.subject())
            .toList();
    Invariant.RECOVERY_EVENT.require(
        restored.containsAll(reported) && reported.containsAll(declared),
        "the rewinds of %s are reported, after restores of %s",
        reported,
        restored);
    for (int shard = 0; shard < cluster.shards(); shard++) {
      boolean guarded =
          cluster
              .database()
              .contents(shard)
              .tables()
              .get(ShardHistory.TABLE, Bytes.utf8("rewound-at"))
              .isPresent();
      Invariant.RECOVERY_EVENT.require(
          !guarded || restored.contains(cluster.database().databaseOfEachShard().get(shard)),
          "shard %s treats its work as restored, although its database is intact",
          shard);
    }
    for (SimulatedServer server : cluster.servers()) {
      server
          .running()
          .ifPresent(it -> server.request(() -> holds(changes, viewOf(it), "a server")));
    }
  }
}
