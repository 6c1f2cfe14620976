package io.escrowmq.server.rest.servers;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.node.ClusterServer;
import io.escrowmq.spi.storage.OwnCommand;
import io.escrowmq.spi.storage.ServerRegister.ServerState;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.placement.PlacementReport;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The location and size of every shard, as this server knows them.
 *
 * @param movable false if the store has no replicas of its own, as on a database
 * @param mapped whether the cluster has recorded a shard map. Until then, every member stores every
 *     shard, or the cluster has one database
 * @param version rises with each change. A server can report an earlier version for a few seconds
 * @param settled whether no replica moves, no member is leaving, every database is available, and
 *     every shard is served
 * @param server this server's name
 * @param members the members of a replicated store; otherwise empty
 * @param databases the databases of a cluster on {@code jdbc}; otherwise empty
 * @param problems the weaknesses that an operator should repair, and the unavailable databases
 */
record PlacementView(
    boolean movable,
    boolean mapped,
    long version,
    boolean settled,
    String server,
    List<Member> members,
    List<Database> databases,
    List<Shard> shards,
    List<Problem> problems) {

  static final PlacementView NONE =
      new PlacementView(false, false, 0, true, "", List.of(), List.of(), List.of(), List.of());

  /**
   * A server that can store replicas.
   *
   * @param member the address at which the other members reach this one
   * @param server the server's name; empty while the member is unreachable
   * @param http the address of the server's REST API; empty if it is unknown
   * @param zone the member's failure domain; empty if none is configured
   * @param leaving whether the member is removed when its replicas have moved
   * @param bytes the size of the member's replicas; absent while the member is unreachable
   * @param replicas the number of the member's replicas that vote
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Member(
      String member,
      String server,
      String http,
      String zone,
      boolean reachable,
      boolean leaving,
      @Nullable Long bytes,
      int replicas) {}

  /**
   * A database that can store shards.
   *
   * @param name {@code home}, or the name in the settings {@code storage.jdbc.databases.NAME}
   * @param address the hosts and the name of the database, without credentials
   * @param available whether this server can use the database
   * @param problem why the database is unavailable; otherwise empty
   * @param bytes the last known size of the database's shards; absent if it is unknown
   * @param shards the numbers of the database's shards
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Database(
      String name,
      String address,
      boolean available,
      String problem,
      String remedy,
      @Nullable Long bytes,
      List<Integer> shards) {

    static Database of(PlacementReport.Database it, PlacementReport report) {
      return new Database(
          it.name(),
          it.address(),
          it.problem().isEmpty(),
          it.problem(),
          OwnCommand.in(it.remedy()),
          known(it.bytes()),
          report.shardsOf(it.name()));
    }
  }

  /**
   * The placement of one shard.
   *
   * @param server the server that serves the shard; empty if there is none
   * @param replicas the members that store the shard and vote; empty on a database
   * @param database the database that stores the shard; absent on a replicated store
   * @param bytes the size of one replica; absent if no replica is reachable
   * @param moves the unfinished moves, the running one first
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Shard(
      int shard,
      String broker,
      String server,
      List<String> replicas,
      @Nullable String database,
      @Nullable Long bytes,
      List<Move> moves) {}

  /**
   * The progress of one move.
   *
   * @param from the member that loses its replica; empty if the shard gains a replica
   * @param to the member that gets a replica; empty if the shard loses a replica
   * @param copiedBytes the size of the new replica
   * @param idleMs for how long this server has seen no progress; 0 while another move runs first
   * @param stalled whether the move has made no progress for five minutes
   */
  record Move(
      String from,
      String to,
      PlacementReport.Phase phase,
      long copiedBytes,
      long idleMs,
      boolean stalled) {

    static Move of(PlacementReport.MoveProgress it) {
      return new Move(
          it.from(),
          it.to(),
          it.phase(),
          Math.max(0, it.copiedBytes()),
          it.idleMs(),
          it.isStalled());
    }
  }

  /**
   * A weakness of the placement.
   *
   * @param code the code of the finding with the same text
   */
  record Problem(String code, List<Integer> shards, String text, String remedy) {}

  static PlacementView of(ClusterServer cluster) {
    return of(cluster.placement().report().orElseGet(() -> unplaced(cluster)), cluster);
  }

  /**
   * The shards of a store without a placement can only become more, so their number is a version.
   */
  private static PlacementReport unplaced(ClusterServer cluster) {
    List<PlacementReport.Shard> shards =
        cluster.shards().stream()
            .map(it -> new PlacementReport.Shard(it.shard(), List.of(), -1, List.of()))
            .toList();
    return new PlacementReport(false, shards.size(), List.of(), shards);
  }

  private static PlacementView of(PlacementReport report, ClusterServer cluster) {
    List<ShardState> leases = cluster.shards();
    List<ServerState> servers = cluster.servers();
    List<Member> members =
        report.members().stream().map(it -> member(it, report, servers)).toList();
    List<Database> databases =
        report.databases().stream().map(it -> Database.of(it, report)).toList();
    List<Shard> shards =
        report.shards().stream()
            .map(it -> shard(it, cluster.brokerOf(it.shard()), leases, !databases.isEmpty()))
            .toList();
    boolean settled =
        members.stream().noneMatch(Member::leaving)
            && databases.stream().allMatch(Database::available)
            && shards.stream().allMatch(it -> it.moves().isEmpty() && !it.server().isEmpty());
    List<Problem> problems =
        cluster.placement().problems().stream()
            .map(it -> new Problem(it.kind().name(), it.shards(), it.text(), it.remedy()))
            .toList();
    return new PlacementView(
        !members.isEmpty(),
        report.mapped(),
        report.version(),
        settled,
        cluster.serverName(),
        members,
        databases,
        shards,
        problems);
  }

  private static Member member(
      PlacementReport.Member it, PlacementReport report, List<ServerState> servers) {
    return new Member(
        it.member(),
        it.server(),
        servers.stream()
            .filter(server -> server.name().equals(it.server()))
            .map(ServerState::http)
            .findFirst()
            .orElse(""),
        it.zone(),
        it.reachable(),
        it.leaving(),
        known(it.bytes()),
        report.shardsOf(it.member()).size());
  }

  private static Shard shard(
      PlacementReport.Shard it, String broker, List<ShardState> leases, boolean onDatabase) {
    return new Shard(
        it.shard(),
        broker,
        leases.stream()
            .filter(lease -> lease.shard() == it.shard() && lease.isServed())
            .map(ShardState::server)
            .findFirst()
            .orElse(""),
        onDatabase ? List.of() : it.replicas(),
        onDatabase ? it.replicas().getFirst() : null,
        known(it.bytes()),
        it.moves().stream().map(Move::of).toList());
  }

  private static @Nullable Long known(long bytes) {
    return bytes < 0 ? null : (Long) bytes;
  }
}
