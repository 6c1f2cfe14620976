package io.escrowmq.spring.internal.client;

import io.escrowmq.light.internal.DaemonThreads;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Waits for work whose result the caller can do without. The work continues after the timeout. */
public final class BoundedWait {

  private static final Logger log = LoggerFactory.getLogger(BoundedWait.class);

  private BoundedWait() {}

  /** Runs a task on a new thread, which has neither the caller's transaction nor its tenant. */
  public static boolean onNewThread(String purpose, Runnable task, long timeoutMs) {
    return await(
        CompletableFuture.runAsync(task, it -> DaemonThreads.start(purpose, it)), timeoutMs);
  }

  /** Returns whether the work has succeeded. */
  public static boolean await(Future<?> work, long timeoutMs) {
    try {
      work.get(timeoutMs, TimeUnit.MILLISECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (TimeoutException | ExecutionException e) {
      log.debug("Background work has not succeeded within {} ms", timeoutMs, e);
    }
    return false;
  }
}
