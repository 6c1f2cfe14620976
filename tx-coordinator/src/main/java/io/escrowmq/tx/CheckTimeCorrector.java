package io.escrowmq.tx;

import io.escrowmq.spi.storage.HoldEntry;
import io.escrowmq.spi.storage.HoldKind;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import io.escrowmq.spi.storage.WriteBatch;
import io.escrowmq.spi.storage.WriteReceipt;
import io.escrowmq.spi.storage.engine.Receipts;
import io.escrowmq.tx.requests.TxHandle;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Moves check-backs to an earlier time if they were scheduled before the clock was set back. Scans
 * all transactions that are not due, one page at a time. Owned by the scheduler's thread, except
 * {@link #begin}.
 */
final class CheckTimeCorrector {

  private static final int PAGE_SIZE = 1024;

  private final Storage storage;
  private final TransactionStateMachine stateMachine;
  private final TransactionEventReporter events;
  private final GroupCheckSchedule schedule;
  private final Consumer<TxHandle> onAttributesChanged;
  private final AtomicReference<@Nullable ClockStep> pendingStep = new AtomicReference<>();
  private @Nullable ClockStep step;
  private Optional<HoldEntry> cursor = Optional.empty();

  CheckTimeCorrector(
      Storage storage,
      TransactionStateMachine stateMachine,
      TransactionEventReporter events,
      GroupCheckSchedule schedule,
      Consumer<TxHandle> onAttributesChanged) {
    this.storage = storage;
    this.stateMachine = stateMachine;
    this.events = events;
    this.schedule = schedule;
    this.onAttributesChanged = onAttributesChanged;
  }

  /** Records that the clock was set back. The scan starts with the scheduler's next run. */
  void begin(ClockStep newest) {
    pendingStep.set(newest);
  }

  /**
   * Whether a scan is requested but not started. In-flight check-backs, which began under the old
   * clock, must finish first.
   */
  boolean isPending() {
    return pendingStep.get() != null;
  }

  /** Whether a scan is requested or in progress. */
  boolean unfinished() {
    return isPending() || step != null;
  }

  /** Starts the pending scan. {@code nowMs} must have been read after the clock was set back. */
  void startScan(long nowMs) {
    step = pendingStep.getAndSet(null);
    cursor = Optional.of(CheckScheduler.justBefore(nowMs));
  }

  /** Corrects one page if a scan is in progress. Blocks until the corrections are written. */
  void advance(long nowMs) {
    ClockStep current = step;
    if (current == null) {
      return;
    }
    List<HoldEntry> page =
        storage.escrow().due(HoldKind.TRANSACTION, cursor, Mutation.Hold.NEVER, PAGE_SIZE);
    List<CompletableFuture<?>> writes = new ArrayList<>();
    for (HoldEntry entry : page) {
      correct(entry, current, nowMs).ifPresent(writes::add);
      cursor = Optional.of(entry);
    }
    CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)).join();
    if (page.size() < PAGE_SIZE) {
      step = null;
    }
  }

  private Optional<CompletableFuture<?>> correct(HoldEntry entry, ClockStep current, long nowMs) {
    try {
      return stateMachine
          .corrected(entry, current, nowMs)
          .map(batch ->
              Receipts.whenSettled(
                      storage.write(batch), (receipt, _) -> written(entry, batch, receipt))
                  .exceptionally(error -> {
                    events.checkError(
                        "A check-back could not be rescheduled after the clock was set back",
                        error);
                    return null;
                  })
                  .toCompletableFuture());
    } catch (IllegalArgumentException | IllegalStateException e) {
      // A problem with one transaction must not delay the others.
      events.checkError(
          "The check-back of "
              + entry.id()
              + " could not be rescheduled after the clock was set back",
          e);
      return Optional.empty();
    }
  }

  private void written(HoldEntry entry, WriteBatch batch, @Nullable WriteReceipt receipt) {
    TxHandle handle = TxHandle.of(entry.id()).orElseThrow();
    onAttributesChanged.accept(handle);
    if (receipt != null && receipt.applied()) {
      String group = HoldAttributes.decode(entry.attributes()).orElseThrow().producerGroup();
      schedule.add(group, handle, TransactionStateMachine.wakeAtMs(batch));
    }
  }
}
