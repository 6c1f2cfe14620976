package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogResult;
import java.util.List;

/** The configuration of the whole cluster. Any shard reads it, and only shard 0 changes it. */
public interface CatalogAdmin extends ConfigurationAdmin {

  /** Returns the objects about which the shards disagree. */
  List<ShardDifference> differences();

  /**
   * Gives all shards the state that an object has on one shard. A topic keeps its queues.
   *
   * @param precondition runs while no other change does, and cancels the change by throwing
   */
  CatalogResult resolve(CatalogKind<?> kind, String name, int shard, Runnable precondition);
}
