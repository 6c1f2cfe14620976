package io.escrowmq.simulation.nodes;

import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.InMemoryStorage;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/** The in-memory reference engine, with stores that can be opened again by their directory. */
public final class MemoryStoreProvider implements StorageProvider {
  static final String ID = "simulated-memory";

  /** Static, because copy and restore load their own instances of the provider. */
  private static final Map<Path, MemoryStore> STORES = new ConcurrentHashMap<>();

  /** Returns whether the directory has an in-memory store that lost batches. */
  static boolean cutPower(Path directory) {
    MemoryStore store = STORES.get(directory);
    if (store == null || !store.hasUnsyncedBatches()) {
      return false;
    }
    STORES.put(directory, store.afterPowerCut());
    return true;
  }

  static void deleteBelow(Path directory) {
    STORES.keySet().removeIf(it -> it.startsWith(directory));
  }

  @Override
  public String id() {
    return ID;
  }

  @Override
  public Storage open(StorageSettings settings, StorageContext context) {
    return STORES.computeIfAbsent(
        settings.directory(),
        _ -> new MemoryStore(InMemoryStorage.openInline(settings, context), settings, context));
  }
}
