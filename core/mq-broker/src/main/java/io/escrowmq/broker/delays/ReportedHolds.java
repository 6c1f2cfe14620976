package io.escrowmq.broker.delays;

import io.escrowmq.broker.runtime.StoreWrites;
import io.escrowmq.broker.writes.WrittenHold;
import io.escrowmq.spi.storage.HoldId;
import io.escrowmq.spi.storage.Mutation;
import io.escrowmq.spi.storage.Storage;
import java.util.ArrayList;
import java.util.List;

/**
 * Hands new holds from the engine's thread to the owner of the {@link DelayWindow}. Thread-safe.
 */
final class ReportedHolds {

  /** Further holds are left to a repeated scan. */
  private static final int MAX_HOLDS = 20_000;

  private static final int WAKE_THRESHOLD = 1_000;

  private List<WrittenHold> holds = new ArrayList<>();
  private long earliestMs = Long.MAX_VALUE;
  private long droppedFromMs = Long.MAX_VALUE;
  private boolean inDoubt;

  private record Taken(List<WrittenHold> holds, long droppedFromMs, boolean inDoubt) {}

  synchronized void add(WrittenHold written) {
    long atMs = written.hold().atMs();
    earliestMs = Math.min(earliestMs, atMs);
    inDoubt |= written.inDoubt();
    if (holds.size() < MAX_HOLDS) {
      holds.add(written);
    } else {
      droppedFromMs = Math.min(droppedFromMs, atMs);
    }
  }

  /** Returns the time by which {@link #moveTo} must be called. */
  synchronized long takeAtMs() {
    return holds.size() >= WAKE_THRESHOLD ? 0 : earliestMs;
  }

  /** Moves the holds to the window, or keeps them if the store fails. Blocks. */
  void moveTo(DelayWindow window, Storage storage) {
    Taken taken = take();
    try {
      if (taken.inDoubt) {
        // After the receipt of any later batch, a failed batch has been applied or never will be.
        StoreWrites.atomic(storage, new Mutation.RequireHeld(new HoldId(0, 0)));
      }
      window.addAll(taken.holds);
      window.rewindTo(taken.droppedFromMs);
    } catch (RuntimeException e) {
      restore(taken);
      throw e;
    }
  }

  private synchronized Taken take() {
    Taken taken = new Taken(holds, droppedFromMs, inDoubt);
    holds = new ArrayList<>();
    earliestMs = Long.MAX_VALUE;
    droppedFromMs = Long.MAX_VALUE;
    inDoubt = false;
    return taken;
  }

  private synchronized void restore(Taken taken) {
    taken.holds.forEach(this::add);
    droppedFromMs = Math.min(droppedFromMs, taken.droppedFromMs);
    inDoubt |= taken.inDoubt;
  }
}
