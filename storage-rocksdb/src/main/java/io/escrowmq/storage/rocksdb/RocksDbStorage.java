package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.UnaryOperator;

/** An open RocksDB store. Thread-safe. */
final class RocksDbStorage extends AssembledStorage {

  private final RocksDbRuntime rocksDbRuntime;

  private RocksDbStorage(RocksDbRuntime rocksDbRuntime, StorageContext context) {
    super(rocksDbRuntime.parts(), context.time());
    this.rocksDbRuntime = rocksDbRuntime;
  }

  /** Opens a store as specified by {@link io.escrowmq.spi.storage.StorageProvider#open}. */
  static RocksDbStorage open(StorageSettings settings, StorageContext context) {
    return open(settings, context, UnaryOperator.identity());
  }

  /**
   * Opens a store whose writes to RocksDB pass through {@code sinkDecorator}, so that tests can
   * intercept them.
   */
  static RocksDbStorage open(
      StorageSettings settings, StorageContext context, UnaryOperator<GroupSink> sinkDecorator) {
    requireLocal("rocksdb", settings.durability());
    return new RocksDbStorage(RocksDbRuntime.open(settings, context, sinkDecorator), context);
  }

  RocksDbRuntime rocksDbRuntime() {
    return rocksDbRuntime;
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS, Capability.RETENTION_GUARD);
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    return rocksDbRuntime.submitter().write(batch);
  }

  @Override
  public void close() {
    rocksDbRuntime.close();
  }
}
