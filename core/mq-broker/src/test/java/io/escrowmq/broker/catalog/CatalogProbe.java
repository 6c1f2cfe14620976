package io.escrowmq.broker.catalog;

import io.escrowmq.spi.storage.Tables;

/** Shows the catalog's intermediate states to tests that inject a fault at one of them. */
public final class CatalogProbe {

  private CatalogProbe() {}

  /** Returns the version that a shard has recorded as applied. */
  public static long appliedVersion(Tables shard) {
    return ShardStatus.read(shard).orElseThrow().appliedVersion();
  }

  /** Whether the shards are checking a change of the topic. */
  public static boolean isBeingChanged(CatalogImage image, String topic) {
    return image.head().checks().stream().anyMatch(it -> it.topic().equals(topic));
  }
}
