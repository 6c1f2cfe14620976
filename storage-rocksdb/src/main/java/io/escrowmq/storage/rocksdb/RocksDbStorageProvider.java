package io.escrowmq.storage.rocksdb;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageOption;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import java.util.List;

/** Provides the storage engine with the id {@code rocksdb}. */
public final class RocksDbStorageProvider implements StorageProvider {

  public static final String ID = "rocksdb";

  @Override
  public String id() {
    return ID;
  }

  @Override
  public List<StorageOption> options() {
    return RocksDbOptions.ALL;
  }

  @Override
  public void check(StorageSettings settings) {
    var _ = RocksDbOptions.of(settings);
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    return RocksDbStorage.open(settings, context);
  }

  @Override
  public boolean exists(StorageSettings settings) {
    return StoreFormat.exists(settings.directory());
  }
}
