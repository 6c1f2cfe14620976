package io.escrowmq.storage.commitlog.replica;

import io.escrowmq.spi.storage.Mishap;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.StorageContext;
import io.escrowmq.spi.storage.StorageSettings;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** A member and its state machine: one thread that applies entries in their order. */
final class ReplicaFixture implements AutoCloseable {

  private static final long AWAIT_TIMEOUT_SECONDS = 60;

  private final InMemoryRaftLog entries;
  private final Consumer<ReplicaFixture> onEntry;
  private final ReplicaStore store;
  private final ExecutorService machine =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("state-machine").factory());
  private long appliedIndex;
  private volatile long ledEpoch;
  private volatile boolean connected = true;
  private final Queue<Fault> faults = new ConcurrentLinkedQueue<>();

  /** An injected failure of a proposal. */
  enum Fault {
    NONE,
    /** The proposal is never queued. */
    REFUSED,
    /** The proposal is never queued, and the leader is notified during its next proposal. */
    REFUSED_LATE,
    /** The proposal is committed, but the leader is not notified. */
    AGREED_SILENTLY,
    /** The proposal is lost, and the leader is not notified. */
    LOST_SILENTLY
  }

  /**
   * Opens a member.
   *
   * @param onEntry is called on the proposer's thread after an entry is committed
   */
  ReplicaFixture(
      StorageSettings settings,
      StorageContext context,
      InMemoryRaftLog entries,
      Consumer<ReplicaFixture> onEntry) {
    this.entries = entries;
    this.onEntry = onEntry;
    this.store = ReplicaStore.open(settings, context);
    this.appliedIndex = store.lastCheckpoint().entry().index();
  }

  ReplicaStore store() {
    return store;
  }

  /** Returns the view that belongs to the last leadership of this member. */
  Storage termStorage() {
    return store.storage(ledEpoch);
  }

  /** Injects faults into the next proposals. */
  void expect(Fault... next) {
    faults.addAll(List.of(next));
  }

  /** Cuts the member off from the others, or connects it again. */
  void connect(boolean again) {
    connected = again;
    if (again) {
      hear();
    }
  }

  /** Removes all injected faults. */
  void expectNothing() {
    faults.clear();
  }

  /** Applies the new entries asynchronously. The future completes when they are applied. */
  synchronized CompletableFuture<Void> wake() {
    return machine.isShutdown()
        ? CompletableFuture.failedFuture(new IllegalStateException("the member is closed"))
        : CompletableFuture.runAsync(this::applyNew, machine);
  }

  /** Notifies this member of a new entry. */
  void hear() {
    var _ = wake();
  }

  /** Makes this member the leader, after it has applied all committed entries. */
  void lead() {
    run(() -> {
      applyNew();
      long epoch = entries.nextEpoch();
      applyNew();
      ledEpoch = epoch;
      store.lead(epoch, new MemoryAgreement(epoch));
    });
  }

  /** Makes this member a follower. */
  void follow() {
    run(store::follow);
  }

  /** Waits until all committed entries are applied. */
  void catchUp() {
    run(this::applyNew);
  }

  /** Runs an action on the state machine's thread. */
  void run(Runnable action) {
    CompletableFuture.runAsync(action, machine)
        .orTimeout(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .join();
  }

  @Override
  public void close() {
    stop();
    try {
      if (!machine.awaitTermination(AWAIT_TIMEOUT_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("the state machine does not end");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    store.close();
  }

  private synchronized void stop() {
    machine.shutdown();
  }

  private void applyNew() {
    if (!connected) {
      return;
    }
    for (InMemoryRaftLog.Entry entry : entries.after(appliedIndex)) {
      var _ = store.apply(entry.id(), entry.piece());
      appliedIndex = entry.id().index();
    }
  }

  private final class MemoryAgreement implements LogConsensus {
    private final long epoch;
    private CompletableFuture<Void> lateRefusal = new CompletableFuture<>();

    MemoryAgreement(long epoch) {
      this.epoch = epoch;
    }

    @Override
    public CompletionStage<?> agree(LogChunk piece) {
      Fault fault = Optional.ofNullable(faults.poll()).orElse(Fault.NONE);
      lateRefusal.completeExceptionally(new Refused("not queued"));
      if (fault == Fault.REFUSED_LATE) {
        lateRefusal = new CompletableFuture<>();
        return lateRefusal;
      }
      if (fault == Fault.REFUSED || !entries.isNewest(epoch)) {
        return CompletableFuture.failedStage(new Refused("not queued"));
      }
      if (fault != Fault.LOST_SILENTLY) {
        EntryId _ = entries.add(copyOf(piece));
        onEntry.accept(ReplicaFixture.this);
      }
      return fault == Fault.NONE
          ? wake()
          : CompletableFuture.failedStage(new IllegalStateException("no news"));
    }

    private static LogChunk copyOf(LogChunk chunk) {
      List<LogChunk.Step> steps = new ArrayList<>(chunk.steps());
      steps.replaceAll(step ->
          step instanceof LogChunk.Frames(ByteBuffer bytes)
              ? new LogChunk.Frames(
                  ByteBuffer.allocate(bytes.remaining()).put(bytes.duplicate()).flip())
              : step);
      return new LogChunk(chunk.storeId(), chunk.epoch(), chunk.from(), chunk.to(), steps);
    }

    @Override
    public boolean isCurrent() {
      return connected && entries.isNewest(epoch);
    }

    @Override
    public Set<Mishap> survives() {
      return EnumSet.of(Mishap.SERVER_KILL, Mishap.POWER_CUT);
    }
  }
}
