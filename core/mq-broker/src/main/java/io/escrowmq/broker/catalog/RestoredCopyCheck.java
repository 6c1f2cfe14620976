package io.escrowmq.broker.catalog;

import io.escrowmq.broker.runtime.PeerShards;
import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.runtime.TableScan;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.Tables;
import io.escrowmq.spi.storage.rewind.RewindRows;
import io.escrowmq.spi.storage.rewind.StoreRewind;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Compares a shard's catalog with the copies in the other databases before the shard serves. A
 * restore sets all copies in one database back, so those cannot show that a user was revoked.
 * Blocking; not thread-safe.
 */
final class RestoredCopyCheck {
  /** Has the time of the last rewind after which the shard has read another database. */
  private static final Bytes COMPARED_KEY = Bytes.utf8("compared");

  private final ShardReader shards;
  private long uncomparedRewindMs;
  private boolean passed;

  RestoredCopyCheck(ShardReader shards) {
    this.shards = shards;
  }

  /**
   * Returns the newest copy if it is newer than the shard's applied version; otherwise, with one
   * database, and after {@link #onApplied}, an inactive image.
   *
   * @throws StorageException if the shard has recorded a rewind, and no other database is readable
   */
  CatalogImage newerCopy() {
    PeerShards peers = shards.peers();
    List<Integer> elsewhere =
        IntStream.range(0, passed ? 0 : peers.count())
            .filter(it -> !peers.sharesDatabaseWith(it))
            .boxed()
            .toList();
    if (elsewhere.isEmpty()) {
      return CatalogImage.NONE;
    }
    Tables own = shards.tables(peers.self());
    List<Optional<ShardStatus>> readable = statuses(elsewhere);
    uncomparedRewindMs = uncomparedRewindMs(own);
    if (readable.isEmpty() && uncomparedRewindMs > 0) {
      throw StorageException.retriable(
          "the database %s went back in time, and no other database can be read, whose catalog may have later revocations and resizes"
              .formatted(peers.databaseOf(peers.self())),
          "Start another database of the cluster. The shard serves once it has read that database.");
    }
    ShardStatus applied = ShardStatus.read(own).orElse(ShardStatus.of(peers.self(), 0, 0, true));
    // If the other database is the restored one, only a neighbour has what this shard has missed.
    List<Integer> neighbours =
        IntStream.range(1, peers.count())
            .filter(it -> it != peers.self() && peers.sharesDatabaseWith(it))
            .boxed()
            .toList();
    return Stream.concat(readable.stream(), statuses(neighbours).stream())
        .flatMap(Optional::stream)
        .filter(it -> applied.catalogId() == 0 || applied.catalogId() == it.catalogId())
        .filter(it -> it.appliedVersion() > applied.appliedVersion())
        .max(Comparator.comparingLong(ShardStatus::appliedVersion))
        .map(it -> new CatalogReader(() -> shards.tables(it.shard())).refresh())
        .orElse(CatalogImage.NONE);
  }

  private List<Optional<ShardStatus>> statuses(List<Integer> of) {
    return of.stream().flatMap(it -> shards.tryRead(it, ShardStatus::read).stream()).toList();
  }

  /** Returns the time of the last rewind that the shard has not compared yet, or 0. */
  static long uncomparedRewindMs(Tables own) {
    long comparedMs =
        own.get(CatalogStore.STATE_TABLE, COMPARED_KEY)
            .map(row -> Long.parseLong(row.value().asUtf8()))
            .orElse(0L);
    return RewindRows.decode(TableScan.all(own, RewindRows.TABLE)).stream()
        .mapToLong(StoreRewind::atMs)
        .filter(it -> it > comparedMs)
        .max()
        .orElse(0);
  }

  /** Call when the shard has applied the result of {@link #newerCopy}, or a later version. */
  void onApplied() {
    if (!passed && uncomparedRewindMs > 0) {
      StoreWrites.atomic(
          shards.storage(),
          new Mutation.Put(
              CatalogStore.STATE_TABLE,
              COMPARED_KEY,
              Bytes.utf8(Long.toString(uncomparedRewindMs))));
    }
    passed = true;
  }
}
