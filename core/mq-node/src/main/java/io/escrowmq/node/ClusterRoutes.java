package io.escrowmq.node;

import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.broker.runtime.Failures;
import io.escrowmq.broker.topics.StoredTopics;
import io.escrowmq.node.ShardKeeper.ClusterView;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.ShardReplicas.Replica;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.TimeSource;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Where topics are in the whole cluster: as each shard's broker says if it is here, or else its
 * rows. Answers are at most a second old, older only while the store does not answer. Thread-safe.
 */
final class ClusterRoutes implements Routes {

  private static final long FRESH_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MOST_REMEMBERED = 10_000;

  /** Less than clients wait for an answer. */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final long PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Members have heard of each other by then. */
  private static final long YOUNG_NANOS = TimeUnit.SECONDS.toNanos(10);

  /** A copy on a busy machine is behind for a moment now and then. */
  private static final long MOST_BEHIND_MS = 2_000;

  private final ClusterSettings settings;
  private final SharedStore store;
  private final TimeSource time;
  private final IntFunction<@Nullable EscrowNode> local;
  private final Map<String, Known> known = new ConcurrentHashMap<>();
  private final Supplier<ClusterView> view;

  private final long beganNanos;
  private final Map<Integer, Served> served = new ConcurrentHashMap<>();

  /** A broker elsewhere, while its shard's lease and address are these. */
  private record Served(ShardState shard, BrokerIdentity broker) {}

  /** What was found out, and when. */
  private record Known(List<Route> routes, List<ShardState> shards, long atNanos) {}

  /** {@code local} has the node of a shard that is served here. */
  ClusterRoutes(
      ClusterSettings settings,
      SharedStore store,
      TimeSource time,
      IntFunction<@Nullable EscrowNode> local,
      Supplier<ClusterView> view) {
    this.view = view;
    this.settings = settings;
    this.store = store;
    this.time = time;
    this.beganNanos = time.nanos();
    this.local = local;
  }

  /** Who has which shard, as last heard. */
  List<ShardState> shards() {
    return view.get().shards();
  }

  /**
   * Waits a moment for what is not known yet. Clients remember an answer for 30 s, so a refusal is
   * better than a part of the route, or the word that there is no such topic.
   */
  @Override
  public List<Route> of(String topic) {
    long askedNanos = time.nanos();
    while (true) {
      Known before = known.get(topic);
      List<ShardState> shardsNow = shards();
      if (before != null && isFresh(before, shardsNow)) {
        return before.routes();
      }
      try {
        if (shardsNow.isEmpty()) {
          throw notYet("this server has just started and knows no broker yet");
        }
        return remember(topic, new Known(find(topic, shardsNow), shardsNow, time.nanos()));
      } catch (StorageException e) {
        if (before != null) {
          return before.routes();
        }
        if (time.nanos() - askedNanos > PATIENCE_NANOS) {
          throw new BrokerException(
              ErrorCode.NOT_SERVING,
              "where topic " + topic + " is cannot be said now: " + e.getMessage(),
              e.remedy(),
              e);
        }
        LockSupport.parkNanos(this, PAUSE_NANOS);
      }
    }
  }

  private boolean isFresh(Known before, List<ShardState> shardsNow) {
    return time.nanos() - before.atNanos() < FRESH_NANOS && before.shards().equals(shardsNow);
  }

  private List<Route> remember(String topic, Known now) {
    if (known.size() >= MOST_REMEMBERED) {
      known.clear(); // clients may ask for any name
    }
    if (!now.routes().isEmpty()) {
      known.put(topic, now);
    }
    return now.routes();
  }

  @Override
  public boolean isCutOff() {
    return store.register().isCutOff() || !view.get().trouble().isEmpty();
  }

  /** One that moves is where it was last: whoever knocks there in vain tries another one. */
  @Override
  public List<BrokerIdentity> brokers() {
    return Failures.translate(
        () -> shards().stream().flatMap(shard -> broker(shard).stream()).toList());
  }

  /** Every topic that somebody created on any shard, one answer for each name. */
  @Override
  public List<TopicConfig> topics() {
    return Failures.translate(this::allTopics);
  }

  private List<TopicConfig> allTopics() {
    Map<String, TopicConfig> all = new TreeMap<>();
    for (ShardState shard : shards()) {
      EscrowNode node = local.apply(shard.shard());
      List<TopicConfig> here =
          node != null ? node.broker().topics().list() : stored(shard.shard()).list();
      here.forEach(topic -> all.putIfAbsent(topic.name(), topic));
    }
    return List.copyOf(all.values());
  }

  @Override
  public int sending(String brokerName, boolean allowed) {
    throw new BrokerException(
        ErrorCode.ILLEGAL_OPERATION,
        "a broker of this cluster is a shard that moves between servers; it is not taken out of"
            + " the routes of senders",
        "Stop the server that is to be left alone: others take over its shards.");
  }

  /**
   * On all shards, also those that nobody serves at the moment: a topic that lost queues for a
   * while would give consumers others, and messages with an order another place.
   */
  private List<Route> find(String topic, List<ShardState> all) {
    List<Route> found = new ArrayList<>();
    for (ShardState shard : all) {
      EscrowNode node = local.apply(shard.shard());
      Optional<TopicConfig> config =
          node != null ? node.broker().topics().route(topic) : stored(shard.shard()).route(topic);
      if (config.isEmpty() && node == null && isOutdated(shard.shard())) {
        throw notYet("this server's copy of shard " + shard.shard() + " is not up to date");
      }
      config.ifPresent(
          known -> broker(shard).ifPresent(broker -> found.add(new Route(broker, known))));
    }
    return List.copyOf(found);
  }

  /** How a consumer group is configured, by the first broker that knows it. */
  Optional<GroupConfig> group(String name) {
    return Failures.translate(
        () -> shards().stream().flatMap(shard -> group(shard, name).stream()).findFirst());
  }

  private Optional<GroupConfig> group(ShardState shard, String name) {
    EscrowNode node = local.apply(shard.shard());
    return node == null
        ? stored(shard.shard()).group(name)
        : node.broker().operations().groups().find(name);
  }

  private static StorageException notYet(String why) {
    return new StorageException.Unavailable(
        StorageException.Kind.RETRIABLE, why, "Ask again in a moment, or ask another name server.");
  }

  /** Whether rows may lack what was written long ago, as those of a member that was away. */
  private boolean isOutdated(int shard) {
    return store.replicas().stream()
        .filter(copies -> copies.shard() == shard)
        .flatMap(copies -> copies.replicas().stream())
        .filter(copy -> copy.server().equals(settings.serverName()) && !copy.witness())
        .anyMatch(this::isOutdated);
  }

  private boolean isOutdated(Replica copy) {
    return switch (copy.role()) {
      case LEADER -> false;
      case FOLLOWER -> copy.behindMs() > MOST_BEHIND_MS;
      case JOINING -> true;
      // Nobody writes while nobody leads, but this server may have been away before.
      case UNKNOWN -> time.nanos() - beganNanos < YOUNG_NANOS;
    };
  }

  /** Where a shard's broker is, or was last; empty if there never was one. */
  private Optional<BrokerIdentity> broker(ShardState shard) {
    EscrowNode node = local.apply(shard.shard());
    if (node != null) {
      return Optional.of(node.broker().identity());
    }
    Served known = served.get(shard.shard());
    if (known != null && known.shard().equals(shard)) {
      return Optional.of(known.broker());
    }
    Tables tables = store.tables(shard.shard());
    Optional<InetSocketAddress> address =
        shard.address().isEmpty()
            ? StoredAddresses.last(tables)
            : Optional.of(StoredAddresses.parse(shard.address()));
    return address.map(at -> {
      var broker = settings.nodes().of(shard.shard(), false).broker();
      BrokerIdentity found =
          new BrokerIdentity(
              broker.cluster(),
              broker.name(),
              broker.region(),
              at,
              StoredAddresses.read(tables, at));
      served.put(shard.shard(), new Served(shard, found));
      return found;
    });
  }

  private StoredTopics stored(int shard) {
    return new StoredTopics(settings.nodes().of(shard, false).broker(), store.tables(shard));
  }
}
