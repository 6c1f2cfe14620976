package io.escrowmq.simulation.nodes;

import io.escrowmq.archive.ArchiveAdmin;
import io.escrowmq.archive.FaultyBucket;
import io.escrowmq.broker.ManualScheduler;
import io.escrowmq.broker.MessageBroker;
import io.escrowmq.node.EscrowNode;
import io.escrowmq.node.NodeEnvironment;
import io.escrowmq.node.StorageCopy;
import io.escrowmq.node.StorageCopy.StoreLocation;
import io.escrowmq.node.backup.BackupManager;
import io.escrowmq.node.backup.BackupRestore;
import io.escrowmq.node.backup.BackupState;
import io.escrowmq.node.names.NamedBroker;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.Disk;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageProvider;
import io.escrowmq.spi.storage.copy.CopyStep;
import io.escrowmq.spi.storage.testkit.FaultyDisk;
import io.escrowmq.spi.storage.testkit.ManualTimeSource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import org.awaitility.Awaitility;

/** A real node with its disk and its bucket, which can be restarted, moved and restored. */
public final class SimulatedNode implements AutoCloseable {
  private static final StorageCopy.Progress SILENT =
      new StorageCopy.Progress() {
        @Override
        public void onPhase(String description) {}

        @Override
        public void progress(CopyStep step, long done, long total) {}
      };

  private final NodeSpec spec;
  private final Path directory;
  private final ManualTimeSource time;
  private final FaultyDisk disk;
  private final SteppedWork work;
  private final FaultyBucket bucket = new FaultyBucket();
  private StoreLocation store;
  private Incarnation running;
  private int folders;
  private int starts;
  private long bucketChangedAtMs = Long.MIN_VALUE;

  /** The contents of a store at one moment. */
  public interface Backup {
    void restoreInto(StoreLocation target);
  }

  /** The parts that a restart replaces. */
  private record Incarnation(
      EscrowNode node,
      SynchronousStorage engine,
      ManualScheduler timers,
      List<? extends BrokerServices> names) {}

  public SimulatedNode(
      NodeSpec spec, Engine engine, Path directory, ManualTimeSource time, long seed) {
    this.spec = spec;
    this.directory = directory;
    this.time = time;
    this.disk = new FaultyDisk(seed);
    this.work = new SteppedWork(seed);
    this.store = engine.in(newFolder());
    start();
  }

  private void start() {
    StorageContext context = new StorageContext(time, disk);
    StorageProvider provider =
        ServiceLoader.load(StorageProvider.class).stream()
            .map(ServiceLoader.Provider::get)
            .filter(it -> it.id().equals(store.type()))
            .findFirst()
            .orElseThrow();
    SynchronousStorage engine = new SynchronousStorage(provider.open(store.settings(), context));
    ManualScheduler timers = new ManualScheduler(time);
    EscrowNode node =
        EscrowNode.startWithoutProtocols(
            spec.settings(store, bucket),
            new NodeEnvironment(context, () -> timers, it -> it),
            engine,
            work);
    running =
        new Incarnation(
            node,
            engine,
            timers,
            spec.brokerNames().size() == 1
                ? List.of(node.broker())
                : NamedBroker.of(node.broker(), spec.brokerNames()));
    starts++;
    fireTimers();
  }

  public NodeSpec spec() {
    return spec;
  }

  /** Returns the whole broker, without permission checks. */
  public MessageBroker broker() {
    return running.node().broker();
  }

  /** Returns the services that clients get under each of the broker's names. */
  public List<? extends BrokerServices> names() {
    return running.names();
  }

  public Caller caller(String user) {
    return new Caller(
        broker().authority().principal(user), InetAddress.getLoopbackAddress(), _ -> {});
  }

  public Optional<ArchiveAdmin> archive() {
    return Optional.ofNullable(running.node().archives().get(spec.name()));
  }

  /** Returns how often the node has started. */
  public int starts() {
    return starts;
  }

  /** Runs the broker's timers that are due: delayed delivery, retention, compaction and others. */
  public void fireTimers() {
    running.timers().advance(Duration.ZERO);
  }

  /**
   * Runs one round of uploads, and then the engine's retention. Returns false if nothing was
   * uploaded.
   */
  public boolean runArchiveRound() {
    boolean uploaded = work.runArchiveRound();
    running.engine().maintenance().retain();
    return uploaded;
  }

  public boolean isBucketReachable() {
    return bucket.isReachable();
  }

  public void setBucketReachable(boolean reachable) {
    if (reachable != bucket.isReachable()) {
      bucketChangedAtMs = time.nowMs();
    }
    bucket.setReachable(reachable);
  }

  public boolean isBucketReachableSince(long timeMs) {
    return bucket.isReachable() && bucketChangedAtMs <= timeMs;
  }

  public void restart() {
    running.node().close();
    start();
  }

  /**
   * Cuts the power after a number of the activity's writes or at its end, and starts again. Returns
   * whether an in-memory store lost unsynced batches.
   */
  public boolean cutPower(int afterWrites, boolean nextIsStored, Runnable activity) {
    running.engine().cutPowerAfter(afterWrites, nextIsStored);
    try {
      activity.run();
    } catch (StorageException | BrokerException e) {
      if (running.engine().hasPower()) {
        throw e;
      }
    }
    running.engine().cutPower();
    disk.cutPower();
    boolean lostBatches = MemoryStoreProvider.cutPower(store.settings().directory());
    running.node().close();
    try {
      disk.restorePower();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    start();
    return lostBatches;
  }

  /** Continues on a copy of the store, as after {@code ./mq storage copy}. */
  public void copyTo(Engine engine) {
    replaceStore(engine, target -> copy(store, target));
  }

  public void restore(Backup backup, Engine engine) {
    replaceStore(engine, backup::restoreInto);
  }

  private void replaceStore(Engine engine, Consumer<StoreLocation> fill) {
    running.node().close();
    StoreLocation target = engine.in(newFolder());
    fill.accept(target);
    store = target;
    start();
  }

  /** Backs the running node up. */
  public Backup backUp() {
    if (!store.type().equals(MemoryStoreProvider.ID)) {
      Path folder = backUpToFolder();
      return target -> new BackupRestore(folder, target, offlineContext()).run(SILENT);
    }
    // A real backup would write a commitlog, which costs as much as ten scenarios in memory.
    StoreLocation snapshot = Engine.MEMORY.in(newFolder());
    copy(store, snapshot);
    return target -> copy(snapshot, target);
  }

  private void copy(StoreLocation from, StoreLocation to) {
    new StorageCopy(from, to, false, offlineContext()).run(SILENT);
  }

  private Path backUpToFolder() {
    try (BackupManager backups = new BackupManager(newFolder(), offlineContext())) {
      String id = backups.begin(running.node(), Optional.empty(), false).id();
      BackupState state =
          Awaitility.await()
              .forever()
              .pollInSameThread()
              .pollInterval(Duration.ofMillis(5))
              .until(
                  () -> backups.find(id).orElseThrow(),
                  it -> it.phase() != BackupState.Phase.RUNNING);
      if (state.failure().isPresent()) {
        throw state.failure().get();
      }
      return state.folder();
    }
  }

  private StorageContext offlineContext() {
    return new StorageContext(time, Disk.real());
  }

  private Path newFolder() {
    return directory.resolve(Integer.toString(folders++));
  }

  @Override
  public void close() {
    running.node().close();
    MemoryStoreProvider.deleteBelow(directory);
  }
}
