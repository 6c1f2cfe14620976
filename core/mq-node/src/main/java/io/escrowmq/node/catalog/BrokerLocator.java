package io.escrowmq.node.catalog;

import io.escrowmq.broker.StoredAddresses;
import io.escrowmq.spi.protocol.BrokerIdentity;
import io.escrowmq.spi.storage.ShardLeases.ShardState;
import io.escrowmq.spi.storage.SharedStore;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntFunction;

/** Finds the addresses of brokers that run on other servers, or on none. Blocking; thread-safe. */
public final class BrokerLocator {
  private final SharedStore store;
  private final IntFunction<BrokerIdentity> unreachable;
  private final Map<Integer, LocatedBroker> located = new ConcurrentHashMap<>();

  /** Valid while the shard's lease and address are unchanged. */
  private record LocatedBroker(ShardState shard, BrokerIdentity broker) {}

  /** {@code unreachable} returns a shard's broker with addresses that accept no connection. */
  public BrokerLocator(SharedStore store, IntFunction<BrokerIdentity> unreachable) {
    this.store = store;
    this.unreachable = unreachable;
  }

  /**
   * Returns a shard's broker at its current or last address; empty if the shard was never served. A
   * shard with unreadable tables has the best known addresses.
   */
  public Optional<BrokerIdentity> find(ShardState shard) {
    LocatedBroker known = located.get(shard.shard());
    if (known != null && known.shard().equals(shard)) {
      return Optional.of(known.broker());
    }
    BrokerIdentity last = known == null ? unreachable.apply(shard.shard()) : known.broker();
    Optional<InetSocketAddress> leased =
        Optional.of(shard.address()).filter(it -> !it.isEmpty()).map(StoredAddresses::parse);
    try {
      Tables tables = store.tables(shard.shard());
      Optional<BrokerIdentity> found =
          leased
              .or(() -> StoredAddresses.last(tables))
              .map(it -> at(last, it, StoredAddresses.read(tables, it)));
      found.ifPresent(it -> located.put(shard.shard(), new LocatedBroker(shard, it)));
      return found;
    } catch (StorageException e) {
      if (shard.epoch() == 0) {
        return Optional.empty();
      }
      return Optional.of(at(last, leased.orElse(last.address()), last.addresses()));
    }
  }

  private static BrokerIdentity at(
      BrokerIdentity broker, InetSocketAddress address, Map<String, InetSocketAddress> protocols) {
    return new BrokerIdentity(broker.cluster(), broker.name(), broker.region(), address, protocols);
  }
}
