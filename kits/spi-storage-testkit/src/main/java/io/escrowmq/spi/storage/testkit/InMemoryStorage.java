package io.escrowmq.spi.storage.testkit;

import io.escrowmq.spi.storage.Capability;
import io.escrowmq.spi.storage.Durability;
import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageException;
import io.escrowmq.spi.storage.StorageSettings;
import io.escrowmq.spi.storage.TimeSource;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.AssembledStorage;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * The reference engine: the shortest implementation of the storage SPI, intended to be read as its
 * specification. A single lock guards plain collections ({@code MemoryContents}), and {@code
 * MemoryWriter} defines the semantics of each mutation. Thread-safe. No data survives the process,
 * but tests can simulate a restart with {@link #reopen}.
 */
public final class InMemoryStorage extends AssembledStorage {

  private final SharedState shared;
  private final Executor completions;
  private final Runnable stopCompletions;

  /** The state that the components of the store share. */
  private record SharedState(
      MemoryStoreLock storeLock, MemoryContents contents, MemoryWriter writer, MemoryLog log) {

    static SharedState of(MemoryContents contents, StorageSettings settings, TimeSource time) {
      requireLocal("in-memory", settings.durability());
      MemoryStoreLock storeLock = new MemoryStoreLock();
      MemoryWriter writer = new MemoryWriter(contents, time, settings.decisionRetention());
      return new SharedState(storeLock, contents, writer, new MemoryLog(storeLock, contents));
    }

    Parts parts(StorageSettings settings, TimeSource time) {
      return new Parts(
          log,
          new MemoryEscrow(storeLock, contents, writer),
          new MemoryTables(storeLock, contents),
          new MemoryIndex(storeLock, contents),
          new MemoryMaintenance(storeLock, contents, writer, settings.retention()),
          new MemorySnapshots(storeLock, contents, time, settings.decisionRetention()));
    }
  }

  private InMemoryStorage(
      SharedState shared,
      StorageSettings settings,
      StorageContext context,
      Executor completions,
      Runnable stopCompletions) {
    super(shared.parts(settings, context.time()), context.time());
    this.shared = shared;
    this.completions = completions;
    this.stopCompletions = stopCompletions;
  }

  /**
   * Opens an empty store. A dedicated thread delivers receipts and notifications in write order.
   */
  public static InMemoryStorage open(StorageSettings settings, StorageContext context) {
    return threaded(settings, context, new MemoryContents());
  }

  /**
   * Opens an empty store that delivers receipts and notifications within {@link #write}, on the
   * caller's thread. For deterministic tests.
   */
  public static InMemoryStorage openInline(StorageSettings settings, StorageContext context) {
    SharedState sharedState = SharedState.of(new MemoryContents(), settings, context.time());
    return new InMemoryStorage(sharedState, settings, context, Runnable::run, () -> {});
  }

  /** Like {@link #openInline}, with a copy of this store's contents. This store stays open. */
  public InMemoryStorage copyInline(StorageSettings settings, StorageContext context) {
    MemoryContents copy = shared.storeLock().withLock(shared.contents()::copy);
    return new InMemoryStorage(
        SharedState.of(copy, settings, context.time()), settings, context, Runnable::run, () -> {});
  }

  /** Closes this store and opens another one with the same contents, to simulate a restart. */
  public InMemoryStorage reopen(StorageSettings settings, StorageContext context) {
    close();
    return threaded(settings, context, shared.contents());
  }

  @Override
  public Set<Capability> capabilities() {
    return Set.of(Capability.PUSH_NOTIFICATIONS, Capability.RETENTION_GUARD);
  }

  @Override
  public Set<Mishap> survives(Durability durability) {
    return Set.of();
  }

  @Override
  public CompletionStage<WriteReceipt> write(WriteBatch batch) {
    CompletableFuture<WriteReceipt> receipt = new CompletableFuture<>();
    try {
      return shared.storeLock().withLock(() -> enqueue(shared.writer().apply(batch), receipt));
    } catch (StorageException refused) {
      receipt.completeExceptionally(refused);
      return receipt;
    }
  }

  @Override
  public void close() {
    if (shared.storeLock().close()) {
      stopCompletions.run();
    }
  }

  /**
   * Schedules the completion of the receipt and the notification of append listeners. Called under
   * the store's lock, so that receipts are delivered in the order in which the batches were
   * applied.
   */
  private CompletionStage<WriteReceipt> enqueue(
      WriteReceipt done, CompletableFuture<WriteReceipt> receipt) {
    Map<QueueId, Long> grown = shared.contents().takeGrown();
    completions.execute(() -> {
      receipt.complete(done);
      grown.forEach(shared.log()::announce);
    });
    return receipt;
  }

  private static InMemoryStorage threaded(
      StorageSettings settings, StorageContext context, MemoryContents contents) {
    ExecutorService thread =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().daemon().name("memory-storage").factory());
    return new InMemoryStorage(
        SharedState.of(contents, settings, context.time()),
        settings,
        context,
        thread,
        thread::close);
  }
}
