package io.escrowmq.node;

import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.ShardSignals;
import io.escrowmq.node.catalog.ServerCatalog;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.Tables;

/** One shard's view of the other shards of a shared store. */
final class SharedStorePeers implements PeerShards {

  private final int self;
  private final SharedStore store;
  private final ClusterRoutes routes;
  private final ServerCatalog catalog;
  private final ShardSignals signals;

  SharedStorePeers(
      int self,
      SharedStore store,
      ClusterRoutes routes,
      ServerCatalog catalog,
      ShardSignals signals) {
    this.self = self;
    this.store = store;
    this.routes = routes;
    this.catalog = catalog;
    this.signals = signals;
  }

  @Override
  public int self() {
    return self;
  }

  @Override
  public int count() {
    return Math.max(self + 1, routes.shardCount());
  }

  @Override
  public Tables tables(int shard) {
    return store.tables(shard);
  }

  @Override
  public boolean isServed(int shard) {
    return routes.shards().stream().anyMatch(state -> state.shard() == shard && state.isServed());
  }

  @Override
  public void signal(String subject) {
    signals.signal(self, subject);
  }

  @Override
  public Registration onSignal(String subject, Runnable listener) {
    return signals.register(self, subject, listener);
  }

  @Override
  public boolean areServersUpgraded() {
    return catalog.upgrade().areServersUpgraded();
  }

  @Override
  public boolean hasServerWithoutShard() {
    return routes.view().hasServerWithoutShard();
  }

  @Override
  public void refreshServerCatalog() {
    catalog.reader().refresh();
  }
}
