package io.escrowmq.spi.storage;

import java.util.List;
import java.util.Optional;

/**
 * The membership of a {@link SharedStore} with built-in replication, and online membership changes.
 * Blocking and thread-safe.
 */
public interface StoreMembers {

  /**
   * An empty membership, for a store whose servers share a database. Rejects membership changes.
   */
  StoreMembers NONE =
      new StoreMembers() {

        @Override
        public List<String> addresses() {
          return List.of();
        }

        @Override
        public Optional<Outsider> outsider() {
          return Optional.empty();
        }

        @Override
        public void add(String member) {
          throw refusal();
        }

        @Override
        public void remove(String member) {
          throw refusal();
        }

        private static StorageException refusal() {
          return StorageException.refused(
              "this store has no configurable membership: its servers discover each other"
                  + " through the database",
              "To add a server, start it on the same database. To remove a server, stop it.");
        }
      };

  /**
   * The reason why this server is not a member of the replication group.
   *
   * @param text a one-sentence description
   * @param remedy the action that operators should take
   */
  record Outsider(String text, String remedy) {}

  /**
   * A problem with the membership.
   *
   * @param text a one-sentence description
   * @param remedy the action that operators should take
   */
  record Warning(String text, String remedy) {}

  /**
   * Returns the addresses that the members use to communicate. The member at index n is the
   * preferred leader of shard n.
   */
  List<String> addresses();

  /** Returns the reason why this server is not a member, or empty if it is one. */
  Optional<Outsider> outsider();

  /** Returns the membership problems that {@link SharedStore#replicas} does not show. */
  default List<Warning> warnings() {
    return List.of();
  }

  /**
   * Adds a running server that is waiting to join. Returns when the members have agreed; the new
   * member then copies the shards and becomes a voter, as {@link SharedStore#replicas} shows.
   *
   * @param member the new member's address
   * @throws StorageException.Unavailable if the change is impossible, temporarily or on this
   *     server; nothing changed. Only the leader of shard 0 can make the change
   */
  void add(String member);

  /**
   * Like {@link #add}, for a non-voting standby. Refuses a server that was not started as a
   * standby.
   *
   * @throws StorageException.Unavailable as for {@link #add}
   */
  default void addStandby(String member) {
    throw StorageException.refused(
        "this store has no standby members",
        "Use the standby of its database, or escrowmq.storage.type=raft.");
  }

  /**
   * Removes a member. Returns when the members have agreed; the remaining members take over its
   * shards afterwards.
   *
   * @throws StorageException.Unavailable as for {@link #add}
   */
  void remove(String member);
}
