package io.escrowmq.simulation.cluster;

import io.escrowmq.broker.MessageBroker;
import io.escrowmq.broker.catalog.CatalogDraft;
import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogResult;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.nodes.NodeSpec;
import io.escrowmq.simulation.threads.SimulatedProcess;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.cluster.TopicLayout;
import io.escrowmq.spi.protocol.security.User;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.placement.PlacementChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Changes the catalog and the number of shards, and checks that all servers follow. */
final class ClusterOperator {
  static final int TIMEOUT_MS = 30_000;
  private static final int MAX_RETRIES = 1_000;

  private final SimulatedCluster cluster;
  private final KeyedProducers producers;
  private final ClusterClient client;
  private final List<String> revoked = new ArrayList<>();
  private final Map<String, OwnChange> ownChanges = new TreeMap<>();
  private int names;

  /** A group's setting on one shard. */
  private record OwnChange(int shard, int maxRetries) {}

  ClusterOperator(SimulatedCluster cluster, KeyedProducers producers) {
    this.cluster = cluster;
    this.producers = producers;
    this.client = new ClusterClient(cluster, "operator");
  }

  void setUp() {
    setUp(GroupReaders.GROUPS, SagaWorkload.STEPS, MAX_RETRIES);
  }

  /** Creates the topic, the groups that read it, and other groups. */
  void setUp(List<String> readers, List<String> others, int maxRetries) {
    cluster.submit(
        "set-up",
        () ->
            change(
                "the first objects",
                draft -> {
                  draft.put(
                      CatalogKind.TOPIC,
                      MessageLedger.TOPIC,
                      TopicConfig.of(MessageLedger.TOPIC, 2));
                  Stream.concat(readers.stream(), others.stream())
                      .forEach(
                          it -> draft.put(CatalogKind.GROUP, it, GroupConfig.of(it, maxRetries)));
                }));
    cluster.awaitNone(
        Invariant.CATALOG, "the catalog accepts no change: %s", cluster::unfinishedWork);
    // A reduction of the queues waits only for the groups that have an offset in the topic.
    for (String group : readers) {
      client.retry(() ->
          client.ask(
              0,
              TIMEOUT_MS,
              it -> {
                it.broker().offsets().commit(group, new QueueId(MessageLedger.TOPIC, 0), 0);
                return true;
              }));
    }
  }

  boolean grow() {
    int shards = cluster.shards() + 1;
    if (shards > SimulatedCluster.MAX_SHARDS) {
      return false;
    }
    cluster.submit(
        "growth",
        () ->
            client.retry(() ->
                client.askAnyServer(it -> {
                  it.placement().start(new PlacementChange.Grow(shards));
                  return true;
                })));
    return true;
  }

  void resize(int choice, int queues) {
    int mask = 1 + choice % ((1 << cluster.shards()) - 1);
    Set<Integer> shards =
        IntStream.range(0, cluster.shards())
            .filter(it -> (mask >> it & 1) == 1)
            .boxed()
            .collect(Collectors.toCollection(TreeSet::new));
    cluster.submit(
        "resize",
        () ->
            tryChange(
                    queues + " queues on " + shards,
                    draft ->
                        draft.updateTopic(
                            MessageLedger.TOPIC,
                            _ -> TopicConfig.of(MessageLedger.TOPIC, queues),
                            Optional.of(shards),
                            0))
                .value()
                .filter(CatalogResult::applied)
                .ifPresent(_ -> cluster.record("resized", MessageLedger.TOPIC)));
  }

  /**
   * Deletes a topic only if nothing is lost. The recount finds any acknowledged message that is.
   */
  void deleteDuringSends(int sends) {
    String topic = "scratch-" + ++names;
    SimulatedProcess process = cluster.clients();
    cluster.submit(
        topic,
        () -> {
          change(
              "create " + topic,
              draft -> draft.put(CatalogKind.TOPIC, topic, TopicConfig.of(topic, 1)));
          for (int send = 0; send < sends; send++) {
            cluster.submit(
                topic + " sender " + send,
                () -> {
                  process.sleepMs(process.random().nextInt(1_500));
                  producers.trySendTo(topic, cluster.anyShard());
                });
          }
          tryChange("delete " + topic, draft -> draft.removeTopic(topic, 0))
              .value()
              .ifPresent(it -> cluster.record(it.applied() ? "deleted" : "not-deleted", topic));
        });
  }

  void createAndRevokeUser(long afterMs) {
    String user = "user-" + ++names;
    cluster.submit(
        user,
        () -> {
          requireUser(
              user,
              true,
              change(
                  "create " + user,
                  draft ->
                      draft.put(
                          CatalogKind.USER,
                          user,
                          NodeSpec.user(user, User.Type.NORMAL, User.Status.ENABLED))));
          cluster.clients().sleepMs(afterMs);
          requireUser(
              user, false, change("revoke " + user, draft -> draft.remove(CatalogKind.USER, user)));
          revoked.add(user);
        });
  }

  /** Checks the shards that a change has not reported as pending, whichever server has them. */
  private void requireUser(String user, boolean exists, CatalogResult result) {
    int shards = cluster.shards();
    IntStream.range(0, shards)
        .filter(it -> !result.pendingShards().contains(it))
        .forEach(shard ->
            client
                .call(
                    shard,
                    broker -> {
                      // The lock request fails unless the broker serves.
                      broker.consuming().lock(GroupReaders.GROUPS.getFirst(), user, List.of());
                      return CompletableFuture.completedFuture(
                          broker.authority().principal(user).isPresent());
                    })
                .value()
                .ifPresent(found ->
                    Invariant.CATALOG.require(
                        found == exists,
                        "shard %s serves without the "
                            + (exists ? "creation" : "revocation")
                            + " of %s",
                        shard,
                        user)));
  }

  /** Changes a group on one broker, as mqadmin does. The catalog must keep the difference. */
  void changeOneBroker(int shard, int maxRetries) {
    String group = "group-" + ++names;
    cluster.submit(
        group,
        () -> {
          CatalogResult created =
              change(
                  "create " + group,
                  draft -> draft.put(CatalogKind.GROUP, group, GroupConfig.of(group, MAX_RETRIES)));
          if (!created.pendingShards().contains(shard)) {
            client.retry(() ->
                client.ask(
                    shard,
                    TIMEOUT_MS,
                    it -> {
                      it.broker()
                          .operations()
                          .groups()
                          .createOrUpdate(GroupConfig.of(group, maxRetries));
                      return true;
                    }));
            ownChanges.put(group, new OwnChange(shard, maxRetries));
            cluster.record("changed", group + " on shard " + shard);
          }
        });
  }

  /** Returns everything in which a server or a shard differs from the operator's changes. */
  List<String> differences() {
    List<String> found = new ArrayList<>();
    Set<Long> versions = new TreeSet<>();
    for (SimulatedServer server : cluster.servers()) {
      found.addAll(
          server
              .request(() -> {
                ClusterServer running = server.running().orElseThrow();
                versions.add(running.catalog().image().version());
                return wrongUsers(running.services(), server.process().toString());
              })
              .value()
              .orElse(List.of(server.process() + " does not answer")));
    }
    IntStream.range(0, cluster.shards())
        .forEach(shard ->
            found.addAll(
                client
                    .ask(
                        shard,
                        TIMEOUT_MS,
                        it -> {
                          versions.add(it.broker().catalog().image().version());
                          return differencesOf(it.broker(), shard);
                        })
                    .value()
                    .orElse(List.of("shard " + shard + " does not answer"))));
    if (versions.size() > 1) {
      found.add("versions " + versions);
    }
    return found;
  }

  private List<String> differencesOf(MessageBroker broker, int shard) {
    List<String> found = new ArrayList<>(wrongUsers(broker, "shard " + shard));
    int applied =
        broker
            .topics()
            .layout(MessageLedger.TOPIC)
            .map(TopicLayout::version)
            .orElse(TopicLayout.FIRST_VERSION);
    if (broker
        .catalog()
        .image()
        .topic(MessageLedger.TOPIC)
        .filter(it -> it.layout().version() == applied)
        .isEmpty()) {
      found.add("layout " + applied + " on shard " + shard);
    }
    ownChanges.forEach((group, change) -> {
      Optional<Integer> actual =
          broker.operations().groups().find(group).map(GroupConfig::maxRetries);
      Optional<Integer> listed =
          broker
              .catalog()
              .find(CatalogKind.GROUP, group)
              .map(it -> it.byShard().get(shard))
              .map(GroupConfig::maxRetries);
      if (actual.isEmpty()
          || !actual.equals(listed)
          || (shard == change.shard() && actual.get() != change.maxRetries())) {
        found.add(
            "%s has %s on shard %d, and %s in the catalog, after %s"
                .formatted(group, actual, shard, listed, change));
      }
    });
    return found;
  }

  private List<String> wrongUsers(BrokerServices services, String place) {
    return Stream.concat(revoked.stream(), Stream.of(NodeSpec.ADMINISTRATOR))
        .filter(user -> services.authority().principal(user).isPresent() == revoked.contains(user))
        .map(user -> user + " at " + place)
        .toList();
  }

  private CatalogResult change(String description, Consumer<CatalogDraft> edits) {
    return client.retry(() -> tryChange(description, edits));
  }

  private Response<CatalogResult> tryChange(String description, Consumer<CatalogDraft> edits) {
    cluster.record("changing", description);
    Response<CatalogResult> response =
        client.ask(0, TIMEOUT_MS, it -> it.broker().catalog().change(edits));
    response
        .value()
        .ifPresent(
            it -> cluster.record("changed", description + ", pending on " + it.pendingShards()));
    return response;
  }
}
