package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.ForwardingStorage;
import io.escrowmq.storage.jdbc.JdbcStorageProvider;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Wraps the jdbc engine for the tests. Tracks the open stores in the checked schema, and marks each
 * one when it closes, so that no server can open it (see {@code StoreTables}). Stores in other
 * databases are opened normally. Thread-safe.
 */
final class CheckedStorageProvider implements StorageProvider {

  private final StorageProvider engine = new JdbcStorageProvider();
  private final Set<Storage> open = ConcurrentHashMap.newKeySet();
  private final StoreTables tables;
  private final CheckTarget target;
  private final Runnable stopCheck;

  /** Creates the provider. {@code stopCheck} must throw once no further store may be opened. */
  CheckedStorageProvider(StoreTables tables, CheckTarget target, Runnable stopCheck) {
    this.stopCheck = stopCheck;
    this.tables = tables;
    this.target = target;
  }

  @Override
  public String id() {
    return engine.id();
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    requireRunning();
    Storage opened = engine.open(settings, context);
    if (!Objects.equals(settings.options().get("url"), target.given().get("url"))) {
      return opened;
    }
    Storage guarded = new Guarded(opened);
    open.add(guarded);
    try {
      requireRunning();
      tables.removeMark();
    } catch (RuntimeException e) {
      guarded.close();
      throw e;
    }
    return guarded;
  }

  /** Closes all stores, because an open store would write into the tables of the next test. */
  void closeAll() {
    open.forEach(Storage::close);
  }

  void requireRunning() {
    stopCheck.run();
  }

  CheckTarget target() {
    return target;
  }

  private final class Guarded extends ForwardingStorage {

    Guarded(Storage storage) {
      super(storage);
    }

    @Override
    public void close() {
      try {
        if (open.remove(this)) {
          tables.keepServersOut();
        }
      } finally {
        super.close();
      }
    }
  }
}
