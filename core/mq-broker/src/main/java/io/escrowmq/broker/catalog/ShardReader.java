package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reads the tables of all shards for the catalog's owner. Blocking and thread-safe. */
final class ShardReader {

  private static final Logger LOG = LoggerFactory.getLogger(ShardReader.class);

  private final Storage storage;
  private final PeerShards peers;

  ShardReader(Storage storage, PeerShards peers) {
    this.storage = storage;
    this.peers = peers;
  }

  Storage storage() {
    return storage;
  }

  PeerShards peers() {
    return peers;
  }

  Tables tables(int shard) {
    return shard == peers.self() ? storage.tables() : peers.tables(shard);
  }

  /** Returns empty if the shard is unreadable, which must not stop the work for other shards. */
  <T> Optional<T> tryRead(int shard, Function<Tables, T> read) {
    try {
      return Optional.of(read.apply(tables(shard)));
    } catch (StorageException e) {
      LOG.debug("the tables of shard {} cannot be read: {}", shard, e.getMessage());
      return Optional.empty();
    }
  }

  /** Returns a shard's status, if the shard is readable and follows this catalog. */
  Optional<ShardStatus> status(int shard, CatalogImage image) {
    return tryRead(shard, ShardStatus::read)
        .flatMap(it -> it)
        .filter(it -> it.catalogId() == image.head().id() && it.shard() == shard);
  }

  /** Returns a shard's copy of the catalog. */
  Optional<CatalogImage> copy(int shard) {
    return tryRead(shard, tables -> new CatalogReader(() -> tables).refresh());
  }
}
