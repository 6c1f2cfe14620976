package io.escrowmq.broker.admin;

import io.escrowmq.broker.catalog.CatalogKind;
import io.escrowmq.broker.catalog.CatalogObject;
import io.escrowmq.broker.catalog.CatalogResult;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The topics, groups, users, permissions, quotas and check-back rules of a cluster, or of one
 * broker. Blocking and thread-safe.
 */
public interface ConfigurationAdmin {

  /** Returns the shards that reads and changes cover, in ascending order. */
  List<Integer> shards();

  <V> Optional<CatalogObject<V>> find(CatalogKind<V> kind, String name);

  /** Returns the objects of a kind, in name order. */
  <V> List<CatalogObject<V>> list(CatalogKind<V> kind);

  /** Returns the shards to which a topic's messages go while the topic is writable. */
  Set<Integer> placement(String topic);

  /** Returns the groups that belong to stream applications. */
  Set<String> streamApplications();

  /** Applies edits. They are atomic for a cluster, and are applied in order for one broker. */
  CatalogResult change(List<ConfigurationEdit> edits);
}
