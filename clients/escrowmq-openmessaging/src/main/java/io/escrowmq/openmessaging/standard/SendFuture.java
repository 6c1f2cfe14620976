package io.escrowmq.openmessaging.standard;

import io.escrowmq.openmessaging.core.DriverErrorCode;
import io.escrowmq.openmessaging.core.DriverException;
import io.openmessaging.Future;
import io.openmessaging.FutureListener;
import io.openmessaging.exception.OMSRuntimeException;
import io.openmessaging.exception.OMSTimeOutException;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The result of an asynchronous send. Cancelling only ends the wait: the message may still be
 * stored. Thread-safe.
 */
final class SendFuture<V> implements Future<V> {

  private static final Logger log = LoggerFactory.getLogger(SendFuture.class);

  private static final int TIMED_OUT = DriverErrorCode.TIMED_OUT.statusCode();
  private static final int BAD_REQUEST = DriverErrorCode.BAD_REQUEST.statusCode();

  private final CompletableFuture<V> result;

  SendFuture(CompletableFuture<V> result) {
    this.result = result;
  }

  @Override
  public boolean cancel(boolean mayInterruptIfRunning) {
    return result.cancel(mayInterruptIfRunning);
  }

  @Override
  public boolean isCancelled() {
    return result.isCancelled();
  }

  @Override
  public boolean isDone() {
    return result.isDone();
  }

  @Override
  public V get() {
    try {
      return result.get();
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (ExecutionException | CancellationException e) {
      throw failure(e);
    }
  }

  @Override
  public V get(long timeoutMs) {
    try {
      return result.get(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      throw interrupted(e);
    } catch (TimeoutException e) {
      throw new OMSTimeOutException(
          TIMED_OUT, "no response within " + timeoutMs + " ms; the message is still in flight", e);
    } catch (ExecutionException | CancellationException e) {
      throw failure(e);
    }
  }

  @Override
  public void addListener(FutureListener<V> listener) {
    CompletableFuture<V> unused =
        result.whenComplete((value, failure) -> {
          try {
            listener.operationComplete(this);
          } catch (RuntimeException e) {
            log.warn("A listener of a send operation failed", e);
          }
        });
  }

  @Override
  public @Nullable Throwable getThrowable() {
    if (!result.isCompletedExceptionally()) {
      return null;
    }
    try {
      result.join();
      return null;
    } catch (CompletionException | CancellationException e) {
      return failure(e);
    }
  }

  private static OMSRuntimeException interrupted(InterruptedException e) {
    Thread.currentThread().interrupt();
    return new OMSTimeOutException(TIMED_OUT, "the thread was interrupted while it waited", e);
  }

  private static OMSRuntimeException failure(Throwable failure) {
    for (Throwable each = failure; each != null; each = each.getCause()) {
      if (each instanceof OMSRuntimeException known) {
        return known;
      }
      if (each instanceof DriverException known) {
        return StandardExceptions.of(known);
      }
    }
    return new OMSRuntimeException(
        BAD_REQUEST,
        "the operation was cancelled; its message may still have been stored",
        failure);
  }
}
