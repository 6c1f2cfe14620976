package io.escrowmq.storage.raft;

import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.storage.commitlog.replica.ReplicaStore;
import io.escrowmq.storage.raft.library.FolderTree;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member's store on its local disk. The store can be replaced by a copy of another member's
 * files. A corrupt store is moved aside, because the other members have its data. Thread-safe.
 */
final class MemberStore implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(MemberStore.class);

  private static final Duration DISK_FULL_RETRY_INTERVAL = Duration.ofMillis(200);

  private final GroupSettings settings;
  private final StorageContext context;
  private final BooleanSupplier closing;

  /**
   * Held while the store or its files change, so that a closed member cannot change them
   * afterwards.
   */
  private final Lock changeLock = new ReentrantLock();

  /** Guarded by the lock. */
  private boolean closed;

  /** The size of the files that {@link #replace} has received so far. */
  private final AtomicLong incomingBytes = new AtomicLong();

  private volatile boolean ending;
  private volatile ReplicaStore current;
  private volatile StorageException.@Nullable Full full;

  private MemberStore(
      GroupSettings settings,
      StorageContext context,
      BooleanSupplier closing,
      ReplicaStore current) {
    this.settings = settings;
    this.context = context;
    this.closing = closing;
    this.current = current;
  }

  /**
   * Opens the existing store, or an empty store. Corruption is fatal if no other member has a
   * store.
   */
  static MemberStore open(GroupSettings settings, StorageContext context, BooleanSupplier closing)
      throws IOException {
    FolderTree.delete(incoming(settings));
    ReplicaStore store;
    try {
      store = openStore(settings, context);
    } catch (StorageException.Corrupt e) {
      if (settings.stores().size() == 1) {
        throw e;
      }
      moveAside(settings, e);
      store = openStore(settings, context);
    }
    return new MemberStore(settings, context, closing, store);
  }

  /** A promotion discards the Raft log, so only the synced part of a standby's store is durable. */
  private static ReplicaStore openStore(GroupSettings settings, StorageContext context) {
    ReplicaStore store = ReplicaStore.open(settings.store(), context);
    if (settings.standby()) {
      store.syncFrequently();
    }
    return store;
  }

  private static void moveAside(GroupSettings settings, StorageException.Corrupt damage)
      throws IOException {
    Path directory = settings.store().directory();
    Path damaged = siblingPath(settings, ".damaged");
    log.error(
        "{} is damaged here and will be fetched from the other members again; its files"
            + " stay in {} until you delete them",
        settings.group(),
        damaged,
        damage);
    FolderTree.delete(damaged);
    Files.move(directory, damaged, StandardCopyOption.ATOMIC_MOVE);
  }

  /**
   * Returns the folder in which this member prepares a copy of its store for another member. The
   * folder is next to the store, so that hard links work.
   */
  static Path outgoing(GroupSettings settings) {
    return siblingPath(settings, ".copy");
  }

  private static Path incoming(GroupSettings settings) {
    return siblingPath(settings, ".incoming");
  }

  private static Path siblingPath(GroupSettings settings, String suffix) {
    Path directory = settings.store().directory();
    return directory.resolveSibling(directory.getFileName() + suffix);
  }

  /** Returns the open store, which is a different object after {@link #replace}. */
  ReplicaStore current() {
    return current;
  }

  /**
   * Appends to the log, waiting while the disk is full. Meanwhile the other members continue, and
   * retain the log that this member lacks. The addition is retried after it has thrown {@link
   * StorageException.Full}.
   */
  void add(Consumer<ReplicaStore> addition) {
    while (!tryAdd(addition)) {
      if (isEnding()) {
        throw new StorageException.Closed();
      }
      TimeSource.system().sleep(DISK_FULL_RETRY_INTERVAL);
    }
  }

  private boolean tryAdd(Consumer<ReplicaStore> addition) {
    changeLock.lock();
    try {
      checkOpen();
      addition.accept(current);
      onSpaceAvailable();
      return true;
    } catch (StorageException.Full e) {
      onDiskFull(e);
      return false;
    } finally {
      changeLock.unlock();
    }
  }

  /**
   * Signals that the member is stopping, which ends all waits for disk space or for other members.
   */
  void end() {
    ending = true;
  }

  boolean isEnding() {
    return ending || closing.getAsBoolean();
  }

  private void checkOpen() {
    if (closed) {
      throw new StorageException.Closed();
    }
  }

  /** Returns the reason why this member is falling behind, if its disk is full. */
  Optional<StorageException.Full> diskFull() {
    return Optional.ofNullable(full);
  }

  private void onDiskFull(StorageException.Full reason) {
    if (full == null) {
      log.warn(
          "{} is waiting for disk space and falling behind the other members: {} {}",
          settings.group(),
          reason.getMessage(),
          reason.remedy());
    }
    full = reason;
  }

  private void onSpaceAvailable() {
    if (full != null) {
      full = null;
      log.info("{} has disk space again and is catching up", settings.group());
    }
  }

  long usableBytes() throws IOException {
    return context.disk().usableBytes(settings.store().directory());
  }

  /** Returns the size of the store's log, or of the files that are being fetched to replace it. */
  long sizeBytes() {
    long incoming = incomingBytes.get();
    ReplicaStore open = current;
    return incoming > 0 ? incoming : Math.max(0, open.end() - open.first());
  }

  /** Records the progress of {@link #replace}. */
  void onIncoming(int sizeBytes) {
    incomingBytes.addAndGet(sizeBytes);
  }

  /** Writes the files of a store into an empty folder. */
  @FunctionalInterface
  interface StoreFileWriter {
    void writeInto(Path folder) throws IOException;
  }

  /**
   * Replaces the store's files with those that {@code writer} produces, and opens the new store.
   * The store is unchanged if the writer fails.
   */
  void replace(StoreFileWriter writer) throws IOException {
    Path incoming = incoming(settings);
    FolderTree.delete(incoming);
    try {
      writer.writeInto(incoming);
      FolderTree.sync(incoming);
    } finally {
      incomingBytes.set(0);
    }
    Path directory = settings.store().directory();
    changeLock.lock();
    try {
      checkOpen();
      current.close();
      FolderTree.delete(directory);
      FolderTree.rename(incoming, directory);
      current = openStore(settings, context);
    } finally {
      changeLock.unlock();
    }
  }

  @Override
  public void close() {
    end();
    changeLock.lock();
    try {
      closed = true;
      current.close();
    } finally {
      changeLock.unlock();
    }
  }
}
