package io.escrowmq.node;

import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.topics.StoredTopics;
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
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The topic routes of the whole cluster. For each shard, the route comes from the broker if the
 * shard is served locally, and otherwise from the shard's rows. Results are at most one second old,
 * unless the store is not responding. Thread-safe.
 */
final class ClusterRoutes implements Routes {

  private static final long CACHE_TTL_NANOS = TimeUnit.SECONDS.toNanos(1);
  private static final int MAX_CACHED_TOPICS = 10_000;

  /** How long a route lookup is retried. Shorter than the request timeout of clients. */
  private static final long LOOKUP_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(2);

  private static final Duration RETRY_BACKOFF = Duration.ofMillis(50);

  /**
   * The time after startup by which the members of a replicated store are expected to have
   * contacted each other.
   */
  private static final long STARTUP_PERIOD_NANOS = TimeUnit.SECONDS.toNanos(10);

  /**
   * The lag up to which a replica counts as up to date. The value allows for brief delays on a busy
   * machine.
   */
  private static final long MAX_LAG_MS = 2_000;

  private final ClusterSettings settings;
  private final SharedStore store;
  private final TimeSource time;
  private final IntFunction<@Nullable EscrowNode> local;
  private final Map<String, CachedRoutes> routeCache = new ConcurrentHashMap<>();
  private final Supplier<ClusterView> view;

  private final long startedNanos;
  private final Map<Integer, RemoteBroker> remoteBrokers = new ConcurrentHashMap<>();

  /** A broker on another server. Valid while the shard's lease and address are unchanged. */
  private record RemoteBroker(ShardState shard, BrokerIdentity broker) {}

  /** The routes of a topic, with the shard states and the time of the lookup. */
  private record CachedRoutes(List<Route> routes, List<ShardState> shards, long atNanos) {}

  /** Creates the routes. {@code local} returns the node of a locally served shard. */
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
    this.startedNanos = time.nanos();
    this.local = local;
  }

  ClusterView view() {
    return view.get();
  }

  /** Returns the last known owner of each shard. */
  List<ShardState> shards() {
    return view.get().shards();
  }

  /**
   * Returns the topic's routes, and waits up to two seconds if they cannot be determined yet.
   * Clients cache a response for 30 s, so an error is better than a partial route or a false report
   * that the topic does not exist.
   */
  @Override
  public List<Route> of(String topic) {
    long requestedNanos = time.nanos();
    while (true) {
      CachedRoutes before = routeCache.get(topic);
      List<ShardState> shardsNow = shards();
      if (before != null && isFresh(before, shardsNow)) {
        return before.routes();
      }
      try {
        if (shardsNow.isEmpty()) {
          throw retriableFailure(
              "this server has just started and has not discovered any broker yet");
        }
        return cache(topic, new CachedRoutes(find(topic, shardsNow), shardsNow, time.nanos()));
      } catch (StorageException e) {
        if (before != null) {
          return before.routes();
        }
        if (time.nanos() - requestedNanos > LOOKUP_TIMEOUT_NANOS) {
          throw new BrokerException(
              ErrorCode.NOT_SERVING,
              "the route of topic " + topic + " is not available yet: " + e.getMessage(),
              e.remedy(),
              e);
        }
        time.sleep(RETRY_BACKOFF);
      }
    }
  }

  private boolean isFresh(CachedRoutes before, List<ShardState> shardsNow) {
    return time.nanos() - before.atNanos() < CACHE_TTL_NANOS && before.shards().equals(shardsNow);
  }

  private List<Route> cache(String topic, CachedRoutes now) {
    if (routeCache.size() >= MAX_CACHED_TOPICS) {
      routeCache.clear(); // bounds the memory: clients may query any name
    }
    if (!now.routes().isEmpty()) {
      routeCache.put(topic, now);
    }
    return now.routes();
  }

  @Override
  public int shardCount() {
    List<ShardState> known = shards();
    return known.isEmpty() ? settings.shards() : known.size();
  }

  @Override
  public boolean isCutOff() {
    return store.register().isCutOff() || !view.get().error().isEmpty();
  }

  /**
   * Lists all brokers. A broker whose shard is moving to another server is listed at its last
   * address; a client that cannot connect there tries another broker.
   */
  @Override
  public List<BrokerIdentity> brokers() {
    return BrokerExceptions.translate(
        () -> shards().stream().flatMap(shard -> broker(shard).stream()).toList());
  }

  /** Returns every topic that exists on any shard, one entry per name. */
  @Override
  public List<TopicConfig> topics() {
    return BrokerExceptions.translate(this::allTopics);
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
        "a broker of this cluster is a shard that moves between servers, so it cannot be"
            + " removed from producers' routes",
        "To keep messages away from a server, stop it: other servers take over its shards.");
  }

  /**
   * Looks up a topic on all shards, including those that no server currently serves. If a topic
   * temporarily lost queues, consumers would rebalance and ordered messages would move to other
   * queues.
   */
  private List<Route> find(String topic, List<ShardState> all) {
    List<Route> found = new ArrayList<>();
    for (ShardState shard : all) {
      EscrowNode node = local.apply(shard.shard());
      Optional<TopicConfig> config =
          node != null ? node.broker().topics().route(topic) : stored(shard.shard()).route(topic);
      if (config.isEmpty() && node == null && isOutdated(shard.shard())) {
        throw retriableFailure(
            "this server's copy of shard " + shard.shard() + " is not up to date");
      }
      config.ifPresent(
          known -> broker(shard).ifPresent(broker -> found.add(new Route(broker, known))));
    }
    return List.copyOf(found);
  }

  /** Returns a consumer group's configuration from the first broker that has the group. */
  Optional<GroupConfig> group(String name) {
    return BrokerExceptions.translate(
        () -> shards().stream().flatMap(shard -> group(shard, name).stream()).findFirst());
  }

  private Optional<GroupConfig> group(ShardState shard, String name) {
    EscrowNode node = local.apply(shard.shard());
    return node == null
        ? stored(shard.shard()).group(name)
        : node.broker().operations().groups().find(name);
  }

  private static StorageException retriableFailure(String why) {
    return StorageException.retriable(why, "Retry in a moment, or query another name server.");
  }

  /**
   * Whether the local replica may lag by more than {@code MAX_LAG_MS}, for example after this
   * server was offline.
   */
  private boolean isOutdated(int shard) {
    return store.replicas().stream()
        .filter(shardReplicas -> shardReplicas.shard() == shard)
        .flatMap(shardReplicas -> shardReplicas.replicas().stream())
        .filter(replica -> replica.server().equals(settings.serverName()) && !replica.witness())
        .anyMatch(this::isOutdated);
  }

  private boolean isOutdated(Replica replica) {
    return switch (replica.role()) {
      case LEADER -> false;
      case FOLLOWER -> replica.behindMs() > MAX_LAG_MS;
      case JOINING -> true;
      case STANDBY -> replica.behindBytes() < 0 || replica.behindMs() > MAX_LAG_MS;
      // The role is unknown while there is no leader, and then nothing is written. The replica can
      // be behind only just after startup, if it missed writes while this server was offline.
      case UNKNOWN -> time.nanos() - startedNanos < STARTUP_PERIOD_NANOS;
    };
  }

  /**
   * Returns a shard's broker at its current or last address; empty if the shard was never served.
   */
  private Optional<BrokerIdentity> broker(ShardState shard) {
    EscrowNode node = local.apply(shard.shard());
    if (node != null) {
      return Optional.of(node.broker().identity());
    }
    RemoteBroker known = remoteBrokers.get(shard.shard());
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
      remoteBrokers.put(shard.shard(), new RemoteBroker(shard, found));
      return found;
    });
  }

  private StoredTopics stored(int shard) {
    return new StoredTopics(settings.nodes().of(shard, false).broker(), store.tables(shard));
  }
}
