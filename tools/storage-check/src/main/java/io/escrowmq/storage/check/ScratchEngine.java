package io.escrowmq.storage.check;

import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.testkit.EngineUnderTest;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Assumptions;

/**
 * Presents a plug-in's engine to the contract kit, with a temporary store for each directory that a
 * test uses. Thread-safe.
 */
final class ScratchEngine implements EngineUnderTest {

  private static final String INTERNALS =
      "about the engine's internals, which only its own tests know";

  private final PluginTarget target;
  private final String namePrefix;
  private final CheckSupervisor supervisor;
  private final Map<Path, ScratchStore> stores = new ConcurrentHashMap<>();
  private final AtomicInteger created = new AtomicInteger();
  private volatile boolean persistent;
  private volatile boolean snapshots;
  private volatile boolean retentionClock;

  private record ScratchStore(String name, Map<String, String> options) {}

  ScratchEngine(PluginTarget target, String namePrefix, CheckSupervisor supervisor) {
    this.target = target;
    this.namePrefix = namePrefix;
    this.supervisor = supervisor;
  }

  /**
   * Opens a store to learn the features that the tests verify. Returns the failures that a durable
   * write survives.
   */
  Set<Mishap> probe(Path directory) {
    StorageSettings settings = StorageSettings.defaults(directory).withOptions(options(directory));
    try (Storage storage = provider().open(settings, StorageContext.system())) {
      Set<Mishap> survived = storage.survives(Durability.DURABLE);
      persistent = survived.contains(Mishap.SERVER_KILL);
      snapshots = storage.snapshots().isPresent();
      retentionClock = storage.maintenance().clock().isPresent();
      return survived;
    }
  }

  void deleteStores() {
    stores.forEach((directory, store) -> {
      target.stores().delete(store.name(), target.options());
      stores.remove(directory);
    });
  }

  /** Returns the names of the stores that have not been deleted. */
  List<String> storeNames() {
    return stores.values().stream().map(ScratchStore::name).sorted().toList();
  }

  @Override
  public StorageProvider provider() {
    return new RoutingStorageProvider();
  }

  @Override
  public Map<String, String> options(Path directory) {
    supervisor.requireRunning();
    return stores.computeIfAbsent(directory, _ -> createStore()).options();
  }

  private ScratchStore createStore() {
    String name = namePrefix + created.incrementAndGet();
    Map<String, String> options = new HashMap<>(target.stores().create(name, target.options()));
    options.put(RoutingStorageProvider.ENGINE, target.engine().id());
    return new ScratchStore(name, options);
  }

  @Override
  public boolean persistent() {
    return persistent;
  }

  @Override
  public boolean snapshots() {
    return snapshots;
  }

  @Override
  public boolean seesTimePass() {
    return retentionClock;
  }

  @Override
  public long retentionSlackBytes() {
    return target.stores().retentionSlackBytes();
  }

  @Override
  public boolean detectsUseAfterClose() {
    return Assumptions.abort(INTERNALS);
  }

  @Override
  public boolean watchesDisk() {
    return Assumptions.abort(INTERNALS);
  }

  @Override
  public boolean writesThroughDisk() {
    return Assumptions.abort(INTERNALS);
  }

  @Override
  public List<Path> logFiles(Path directory) {
    return Assumptions.abort(INTERNALS);
  }
}
