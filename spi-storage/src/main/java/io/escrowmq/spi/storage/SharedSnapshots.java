package io.escrowmq.spi.storage;

import java.util.Optional;

/** Backups of a store that several servers share. Thread-safe. */
@FunctionalInterface
public interface SharedSnapshots {

  /** No snapshots, for a store that has its own backup mechanism, such as a database. */
  SharedSnapshots NONE = Optional::empty;

  /**
   * Returns snapshots of all shards, regardless of which server serves them. Each shard includes
   * every write acknowledged before the call that takes the snapshot, but the shards are not
   * captured at the same instant.
   *
   * @return empty if the servers do not back up this store
   */
  Optional<Snapshots> ofAllShards();
}
