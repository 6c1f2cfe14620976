package io.escrowmq.spring.internal.waiting;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

/**
 * The result of a wait on a virtual thread. The caller may take a connection again after it has
 * obtained the future, so each use of the future, or of a dependent stage, releases it too.
 */
public final class AwaitedFuture<T> extends CompletableFuture<T> {

  private final String awaited;

  private AwaitedFuture(String awaited) {
    this.awaited = awaited;
  }

  /** Starts the wait, or throws like {@link ThreadConnections#releaseFor}. */
  public static <T> CompletableFuture<T> start(String awaited, Supplier<T> wait) {
    ThreadConnections.releaseFor(awaited);
    return new AwaitedFuture<T>(awaited)
        .completeAsync(wait, Thread.ofVirtual().name("escrowmq-wait")::start);
  }

  /** Spring MVC adds a stage to a returned future, and keeps the request's session open. */
  @Override
  public <U> CompletableFuture<U> newIncompleteFuture() {
    ThreadConnections.releaseIdle();
    return new AwaitedFuture<>(awaited);
  }

  @Override
  public T join() {
    beforeWait();
    return super.join();
  }

  @Override
  public T get() throws InterruptedException, ExecutionException {
    beforeWait();
    return super.get();
  }

  @Override
  public T get(long timeout, TimeUnit unit)
      throws InterruptedException, ExecutionException, TimeoutException {
    beforeWait();
    return super.get(timeout, unit);
  }

  private void beforeWait() {
    if (!isDone()) {
      ThreadConnections.releaseFor(awaited);
    }
  }
}
