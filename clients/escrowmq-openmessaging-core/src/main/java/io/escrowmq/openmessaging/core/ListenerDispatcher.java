package io.escrowmq.openmessaging.core;

import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls messages and dispatches them to a listener. One thread polls, and fetches only as many
 * messages as the idle listener threads can process at once, so that no message waits in a buffer
 * while its lease runs. Thread-safe.
 */
public final class ListenerDispatcher implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(ListenerDispatcher.class);

  private static final long NOTIFICATION_TIMEOUT_MS = 10_000;
  private static final long RETRY_BACKOFF_MS = 1_000;
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long DRAIN_SECONDS = 20;

  private final PopReceiver receiver;
  private final String queue;
  private final int batchSize;
  private final Consumer<List<LeasedDelivery>> listener;
  private final Semaphore freeCalls;
  private final ExecutorService workers;
  private final Thread pollThread;

  private boolean closing;
  private boolean suspended;
  private long resumeAtNanos;
  private boolean failing;

  private ListenerDispatcher(
      PopReceiver receiver, String queue, int batchSize, Consumer<List<LeasedDelivery>> listener) {
    this.receiver = receiver;
    this.queue = queue;
    this.batchSize = batchSize;
    this.listener = listener;
    this.freeCalls = new Semaphore(receiver.settings().concurrency());
    this.workers = Executors.newCachedThreadPool(task -> new ListenerThread(task, this));
    this.pollThread = new Thread(this::run, "openmessaging-" + queue);
  }

  /**
   * Starts polling.
   *
   * @param queue the queue's name, for thread names and logs
   * @param batchSize the maximum number of messages per listener call
   * @param listener settles the deliveries; an unsettled message is redelivered when its lease
   *     expires
   */
  public static ListenerDispatcher start(
      PopReceiver receiver, String queue, int batchSize, Consumer<List<LeasedDelivery>> listener) {
    ListenerDispatcher listenerDispatcher =
        new ListenerDispatcher(receiver, queue, batchSize, listener);
    listenerDispatcher.pollThread.start();
    return listenerDispatcher;
  }

  /**
   * Stops dispatching further messages to the listener.
   *
   * @param timeoutMs the time after which dispatching resumes automatically; 0 for never
   */
  public synchronized void suspend(long timeoutMs) {
    suspended = true;
    long leftNanos = Math.min(timeoutMs, PopReceiver.MAX_WAIT_MS) * NANOS_PER_MS;
    resumeAtNanos = timeoutMs == 0 ? 0 : System.nanoTime() + leftNanos;
  }

  /** Resumes dispatching. */
  public synchronized void resume() {
    suspended = false;
    notifyAll();
  }

  /** Whether a {@link #suspend} is in effect. */
  public synchronized boolean isSuspended() {
    if (suspended && resumeAtNanos != 0 && System.nanoTime() - resumeAtNanos >= 0) {
      suspended = false;
    }
    return suspended;
  }

  /** Stops polling, and waits up to 20 s for running listener calls. */
  @Override
  public void close() {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    receiver.close();
    // Release an extra permit to wake the polling thread. If a listener calls this method, that
    // thread may be waiting for the permit that the listener holds.
    freeCalls.release();
    boolean fromListener =
        Thread.currentThread() instanceof ListenerThread listenerThread
            && listenerThread.belongsTo(this);
    try {
      pollThread.join(TimeUnit.SECONDS.toMillis(DRAIN_SECONDS));
      workers.shutdown();
      if (!fromListener && !workers.awaitTermination(DRAIN_SECONDS, TimeUnit.SECONDS)) {
        log.warn(
            "A listener of {} is still running {} s after its consumer was closed; its"
                + " messages are delivered again",
            queue,
            DRAIN_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (awaitOpen()) {
        freeCalls.acquire();
        int calls = 1 + freeCalls.drainPermits();
        if (!pollAndDispatch(calls)) {
          awaitNotification();
        }
      }
    } catch (InterruptedException e) {
      log.debug("The polling thread of {} was interrupted", queue, e);
    }
  }

  /** Waits while dispatching is suspended. Returns false if the dispatcher was closed. */
  private synchronized boolean awaitOpen() throws InterruptedException {
    while (!closing && isSuspended()) {
      long leftNanos = resumeAtNanos == 0 ? Long.MAX_VALUE : resumeAtNanos - System.nanoTime();
      wait(Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
    }
    return !closing;
  }

  /**
   * Polls messages and hands them to listener threads, unless dispatching was suspended in the
   * meantime. Synchronized, so that {@link #suspend} waits for a poll in progress.
   *
   * @param calls the number of further listener calls that the concurrency limit allows
   * @return false if the poll failed or returned no messages
   */
  private synchronized boolean pollAndDispatch(int calls) {
    int used = 0;
    try {
      if (closing || isSuspended()) {
        return true;
      }
      List<LeasedDelivery> found = receiver.poll(calls * batchSize);
      succeeded();
      for (int i = 0; i < found.size(); i += batchSize) {
        List<LeasedDelivery> batch =
            List.copyOf(found.subList(i, Math.min(found.size(), i + batchSize)));
        workers.execute(() -> callListener(batch));
        used++;
      }
      return used > 0;
    } catch (RuntimeException e) { // only close() may end this thread
      failed(e);
      return false;
    } finally {
      freeCalls.release(calls - used);
    }
  }

  private void awaitNotification() throws InterruptedException {
    try {
      receiver.awaitNotification(NOTIFICATION_TIMEOUT_MS);
    } catch (RuntimeException e) {
      failed(e);
    }
    pauseIfFailing();
  }

  private synchronized void pauseIfFailing() throws InterruptedException {
    long untilNanos = System.nanoTime() + RETRY_BACKOFF_MS * NANOS_PER_MS;
    for (long leftNanos = RETRY_BACKOFF_MS * NANOS_PER_MS;
        failing && !closing && leftNanos > 0;
        leftNanos = untilNanos - System.nanoTime()) {
      wait(1 + leftNanos / NANOS_PER_MS);
    }
  }

  /** Logs only the first of consecutive failures. The recovery is logged once too. */
  private synchronized void failed(RuntimeException cause) {
    if (!failing && !closing) {
      log.warn("Cannot receive messages of {}; retrying", queue, cause);
    }
    failing = true;
  }

  private void succeeded() {
    if (failing) {
      log.info("Messages of {} can be received again", queue);
    }
    failing = false;
  }

  private void callListener(List<LeasedDelivery> batch) {
    try {
      listener.accept(batch);
    } catch (RuntimeException | Error e) { // anything that the application throws
      log.warn(
          "The listener of {} failed; its messages are delivered again, beginning with {}",
          queue,
          batch.get(0).message().id(),
          e);
      batch.stream().filter(each -> !each.isSettled()).forEach(LeasedDelivery::retryLater);
    } finally {
      freeCalls.release();
    }
  }

  /** A thread that calls the listener. */
  private static final class ListenerThread extends Thread {

    private final ListenerDispatcher owner;

    ListenerThread(Runnable task, ListenerDispatcher owner) {
      super(task, "openmessaging-" + owner.queue + "-listener");
      this.owner = owner;
      setDaemon(true);
    }

    boolean belongsTo(ListenerDispatcher listenerDispatcher) {
      return owner == listenerDispatcher;
    }
  }
}
