package io.escrowmq.broker.writes;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.broker.runtime.OverdueWrites;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;

/** Lets a change wait for the writes that began before it. Thread-safe; writes never block. */
public final class WriteBarrier {

  private final OverdueWrites overdue = new OverdueWrites();
  private final AtomicReference<WritesInFlight> current =
      new AtomicReference<>(new WritesInFlight());

  /** Counts the writes that began between two calls of {@link #await}, plus 1 until the second. */
  private static final class WritesInFlight {
    private final AtomicInteger count = new AtomicInteger(1);
    private final CompletableFuture<Boolean> finished = new CompletableFuture<>();

    boolean tryEnter() {
      return count.getAndUpdate(it -> it == 0 ? 0 : it + 1) > 0;
    }

    void leave() {
      if (count.decrementAndGet() == 0) {
        finished.complete(true);
      }
    }
  }

  /** Starts a write, which counts as in flight until its stage completes. */
  public <T> CompletionStage<T> track(Supplier<CompletionStage<T>> write) {
    WritesInFlight writes = enter();
    try {
      CompletionStage<T> written = write.get();
      var _ =
          written.whenComplete((_, failure) -> {
            overdue.track(failure);
            writes.leave();
          });
      return written;
    } catch (RuntimeException | Error e) {
      overdue.track(e);
      writes.leave();
      throw e;
    }
  }

  /** Waits for the writes in flight, and fails if one is overdue. Calls must not overlap. */
  public void await() {
    WritesInFlight earlier = current.getAndSet(new WritesInFlight());
    earlier.leave();
    BrokerExceptions.await(earlier.finished);
    overdue.requireNone();
  }

  private WritesInFlight enter() {
    while (true) {
      WritesInFlight writes = current.get();
      if (writes.tryEnter()) {
        return writes;
      }
    }
  }
}
