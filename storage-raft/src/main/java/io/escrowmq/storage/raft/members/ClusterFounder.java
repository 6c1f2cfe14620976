package io.escrowmq.storage.raft.members;

import com.alipay.sofa.jraft.util.Endpoint;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.raft.members.MemberCall.History;
import io.escrowmq.storage.raft.members.MemberList.VersionedList;
import io.escrowmq.storage.raft.placement.PlacementPlanner;
import io.escrowmq.storage.raft.placement.ShardMap;
import io.escrowmq.storage.raft.placement.ShardPlacement;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates the first shard map of a cluster whose member list is {@linkplain
 * VersionedList#isProvisional provisional}. No Raft group exists yet that could agree on the map,
 * so only the member with the lowest address creates it, and heartbeats spread it. That member
 * waits until <em>every</em> configured member confirms that it belongs to no cluster. Servers that
 * were started to extend a cluster therefore never form a second one, even while the cluster is
 * down. Thread-safe.
 */
public final class ClusterFounder implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ClusterFounder.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration RETRY_INTERVAL = Duration.ofMillis(250);

  private final MemberList list;
  private final MemberTransport transport;
  private final Supplier<MemberState> own;
  private final IntFunction<History> ownHistory;
  private final TimeSource clock;
  private volatile boolean closed;
  private volatile String obstacle = "";

  /** The reason why the cluster cannot be formed until an operator acts. */
  private static final class Obstacle extends Exception {
    private static final long serialVersionUID = 1;

    Obstacle(String message) {
      super(message);
    }
  }

  /**
   * Creates the founder.
   *
   * @param own returns the state that this member sends in its heartbeats
   * @param ownHistory returns this member's response to {@link MemberCall.GetHistory}, by shard
   */
  public ClusterFounder(
      MemberList list,
      MemberTransport transport,
      Supplier<MemberState> own,
      IntFunction<History> ownHistory,
      TimeSource clock) {
    this.list = list;
    this.transport = transport;
    this.own = own;
    this.ownHistory = ownHistory;
    this.clock = clock;
  }

  /** Begins to wait for the other members. Every member checks them, to report an obstacle. */
  public void start() {
    VersionedList configured = list.current();
    if (!configured.isProvisional()) {
      return;
    }
    log.info(
        "waiting for the members {}: a new cluster starts when all of them run, and an existing"
            + " cluster must add this server",
        configured.names());
    Thread _ = Thread.ofVirtual().name("cluster-founder").start(() -> run(configured));
  }

  /** Returns the reason why the cluster cannot be formed until an operator acts, if any. */
  public Optional<String> obstacle() {
    return Optional.of(obstacle).filter(it -> !it.isEmpty());
  }

  private void run(VersionedList configured) {
    boolean founds = Collections.min(configured.addresses()).equals(transport.self().toString());
    String logged = "";
    while (!closed && list.current().isProvisional()) {
      try {
        ShardMap map = plan(configured);
        obstacle = "";
        if (founds) {
          long clusterId = list.identity().idOrNew();
          new ShardMapGate(list, transport, own).enable(configured, clusterId);
          publish(configured.withMap(map.withClusterId(clusterId)));
        }
      } catch (IOException e) {
        obstacle = "";
        log.debug("the cluster cannot be formed yet", e);
      } catch (Obstacle | RuntimeException e) {
        obstacle = String.valueOf(e.getMessage());
        if (founds && !logged.equals(e.toString())) {
          logged = e.toString();
          log.error("the cluster cannot be formed: {}", e.getMessage());
        }
      }
      clock.sleep(RETRY_INTERVAL);
    }
  }

  private synchronized void publish(VersionedList first) {
    if (!closed && list.current().isProvisional()) {
      list.offer(first);
    }
  }

  private ShardMap plan(VersionedList configured) throws IOException, Obstacle {
    Map<String, String> zones = new HashMap<>();
    int shards = 1;
    for (Endpoint member : configured.members()) {
      MemberState state = requireNew(member, configured);
      shards = Math.max(shards, state.shards().size());
      if (!state.zone().isEmpty()) {
        zones.put(state.member(), state.zone());
      }
    }
    List<String> names = configured.addresses();
    ShardMap map =
        PlacementPlanner.initial(names, zones, shards, PlacementPlanner.DEFAULT_REPLICAS);
    for (int shard = 0; shard < shards; shard++) {
      for (String holder : holders(configured, shard)) {
        map = map.with(shard, around(holder, map, shard));
      }
    }
    return map;
  }

  private MemberState requireNew(Endpoint member, VersionedList configured)
      throws IOException, Obstacle {
    MemberState state =
        member.equals(transport.self())
            ? own.get()
            : transport.heartbeat(member, own.get(), REQUEST_TIMEOUT);
    if (!state.members().isProvisional()) {
      throw new IOException(member + " belongs to a cluster");
    }
    if (!state.member().equals(member.toString())
        || !Set.copyOf(state.members().members()).equals(Set.copyOf(configured.members()))) {
      throw new Obstacle(
          ("the server at %s is %s among the members %s. Set the same"
                  + " escrowmq.storage.raft.members on all servers")
              .formatted(member, state.member(), state.members().names()));
    }
    if (state.isWitness()) {
      throw new Obstacle(
          member + " is a witness, which needs three or five members. Give that server a store");
    }
    return state;
  }

  /** Returns the member, if any, on which a restore or a copy has placed the shard's store. */
  private List<String> holders(VersionedList configured, int shard) throws IOException, Obstacle {
    List<String> holders = new ArrayList<>();
    for (Endpoint member : configured.members()) {
      History history =
          member.equals(transport.self())
              ? ownHistory.apply(shard)
              : transport.history(member, shard, REQUEST_TIMEOUT);
      if (history.ready()) {
        throw new Obstacle(
            member
                + " has data of a cluster with other members. Start that cluster's servers once"
                + " with only its members in escrowmq.storage.raft.members");
      }
      if (history.entries()) {
        holders.add(member.toString());
      }
    }
    if (holders.size() > 1) {
      throw new Obstacle(
          "%s each have data of shard %s. Keep the data of only one member"
              .formatted(holders, shard));
    }
    return holders;
  }

  /**
   * Makes the member with the data a replica, in place of the replica in its zone or else of the
   * last one. The shard is active, so that no empty group is started for it.
   */
  private static ShardPlacement around(String holder, ShardMap map, int shard) {
    List<String> replicas = new ArrayList<>(map.shard(shard).replicas());
    if (!replicas.contains(holder)) {
      int sameZone = replicas.stream().map(map::zone).toList().lastIndexOf(map.zone(holder));
      replicas.set(sameZone < 0 ? replicas.size() - 1 : sameZone, holder);
    }
    return ShardPlacement.active(replicas);
  }

  @Override
  public synchronized void close() {
    closed = true;
  }
}
