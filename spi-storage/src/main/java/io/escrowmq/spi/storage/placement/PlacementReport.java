package io.escrowmq.spi.storage.placement;

import java.util.List;

/**
 * The location and size of every replica, as one server knows them.
 *
 * @param mapped false until the first {@link PlacementChange}, or on databases until one is added.
 *     Until then, every member or the home database stores every shard
 * @param version rises with each change, so that a reader can recognise an outdated report
 * @param members the voting members, in the order of the member list; empty on databases
 * @param shards the shards, in ascending order
 * @param databases the databases, the home database first; empty if members store the shards
 * @param wantedReplicas the number of replicas that each shard should have; 1 on databases, and on
 *     a single member that has not been rescued
 */
public record PlacementReport(
    boolean mapped,
    long version,
    List<Member> members,
    List<Shard> shards,
    List<Database> databases,
    int wantedReplicas) {

  /** The name of the database that stores shard 0. */
  public static final String HOME_DATABASE = "home";

  public PlacementReport {
    members = List.copyOf(members);
    shards = List.copyOf(shards);
    databases = List.copyOf(databases);
  }

  /** Creates the report of a store whose databases have the shards. */
  public PlacementReport(
      boolean mapped,
      long version,
      List<Member> members,
      List<Shard> shards,
      List<Database> databases) {
    this(mapped, version, members, shards, databases, 1);
  }

  /**
   * Creates the report of a store whose members have the shards, with three replicas if several.
   */
  public PlacementReport(boolean mapped, long version, List<Member> members, List<Shard> shards) {
    this(mapped, version, members, shards, List.of(), members.size() > 1 ? 3 : 1);
  }

  /** Whether members store the shards, as opposed to databases. */
  public boolean placesReplicas() {
    return !members.isEmpty();
  }

  /** Returns the numbers of the shards that a database stores, or in which a member has a vote. */
  public List<Integer> shardsOf(String member) {
    return shards.stream().filter(it -> it.replicas().contains(member)).map(Shard::shard).toList();
  }

  /**
   * A server that can store replicas.
   *
   * @param member the address that members use to communicate
   * @param server the name of the member's process; empty while the member is unreachable
   * @param zone the failure domain; empty if none is configured
   * @param reachable whether this server has heard from the member recently
   * @param leaving whether the member is removed when its replicas have moved
   * @param bytes the size of its replicas; -1 while it is unreachable
   */
  public record Member(
      String member, String server, String zone, boolean reachable, boolean leaving, long bytes) {}

  /**
   * A database that can store shards.
   *
   * @param name the database's name in the servers' settings
   * @param address the database's URL, without any secret
   * @param problem why this server cannot use the database; empty while the database is usable
   * @param remedy the action that solves the problem; empty without a problem
   * @param bytes the size of its shards; -1 if unknown
   */
  public record Database(String name, String address, String problem, String remedy, long bytes) {}

  /**
   * The placement of one shard.
   *
   * @param shard the shard number
   * @param replicas the members that store the shard and vote, or the name of its database
   * @param bytes the size of one replica; -1 if unknown
   * @param moves the unfinished moves, the running one first
   */
  public record Shard(int shard, List<String> replicas, long bytes, List<MoveProgress> moves) {
    public Shard {
      replicas = List.copyOf(replicas);
      moves = List.copyOf(moves);
    }
  }

  /**
   * The progress of one move.
   *
   * @param from the member that loses its replica; empty if the shard gains a replica
   * @param to the member that gets a replica; empty if the shard loses a replica
   * @param phase the step that the move has reached
   * @param copiedBytes the size of the new replica
   * @param idleMs for how long this server has seen no progress; 0 while another move runs first
   */
  public record MoveProgress(String from, String to, Phase phase, long copiedBytes, long idleMs) {

    /** Longer than a restart of a server, and than the handover of a shard. */
    private static final long MAX_IDLE_MS = 5 * 60_000;

    /** Whether the move has made no progress for five minutes, or could not start for that long. */
    public boolean isStalled() {
      return idleMs > MAX_IDLE_MS;
    }
  }

  /** The steps of a move. */
  public enum Phase {
    /** Another move of the shard, or of one of the two members, runs first. */
    WAITING,
    /** The new replica is being filled. */
    COPYING,
    /** The new replica has caught up, and is taking over the vote. */
    SWITCHING
  }
}
