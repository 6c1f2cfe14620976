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
 * Calls a listener for messages as they come. One thread asks for as many as there are listener
 * calls to spare, so that no message waits in here while its time runs. Thread-safe.
 */
public final class Listening implements AutoCloseable {

  private static final Logger log = LoggerFactory.getLogger(Listening.class);

  private static final long WAIT_MS = 10_000;
  private static final long PAUSE_MS = 1_000;
  private static final long NANOS_PER_MS = 1_000_000;
  private static final long DRAIN_SECONDS = 20;

  private final Receiver receiver;
  private final Manner manner;
  private final Consumer<List<Delivery>> listener;
  private final Semaphore free;
  private final ExecutorService workers;
  private final Thread asking;

  private boolean closing;
  private boolean suspended;
  private long resumeAtNanos;
  private boolean failing;

  /**
   * How to call.
   *
   * @param name of the queue, for threads and the log
   * @param concurrency calls at a time
   * @param batch most messages of a call
   * @param retryDelayMs for messages whose listener threw an exception, see {@link
   *     Delivery#retryLater}
   */
  public record Manner(String name, int concurrency, int batch, int retryDelayMs) {}

  private Listening(Receiver receiver, Manner manner, Consumer<List<Delivery>> listener) {
    this.receiver = receiver;
    this.manner = manner;
    this.listener = listener;
    this.free = new Semaphore(manner.concurrency());
    this.workers = Executors.newCachedThreadPool(task -> new Worker(task, this));
    this.asking = new Thread(this::run, "openmessaging-" + manner.name());
  }

  /**
   * Begins.
   *
   * @param listener settles the deliveries; what it leaves comes again when its time is over
   */
  public static Listening start(
      Receiver receiver, Manner manner, Consumer<List<Delivery>> listener) {
    Listening listening = new Listening(receiver, manner, listener);
    listening.asking.start();
    return listening;
  }

  /**
   * No listener is called for further messages.
   *
   * @param timeoutMs until it goes on by itself; 0 for never
   */
  public synchronized void suspend(long timeoutMs) {
    suspended = true;
    long leftNanos = Math.min(timeoutMs, Receiver.LONGEST_WAIT_MS) * NANOS_PER_MS;
    resumeAtNanos = timeoutMs == 0 ? 0 : System.nanoTime() + leftNanos;
  }

  /** Goes on. */
  public synchronized void resume() {
    suspended = false;
    notifyAll();
  }

  /** Whether {@link #suspend} counts at the moment. */
  public synchronized boolean isSuspended() {
    if (suspended && resumeAtNanos != 0 && System.nanoTime() - resumeAtNanos >= 0) {
      suspended = false;
    }
    return suspended;
  }

  /** Takes no further messages, and waits up to 20 s for listeners that are at work. */
  @Override
  public void close() {
    synchronized (this) {
      closing = true;
      notifyAll();
    }
    receiver.close();
    // The asking thread may wait for a listener, and that listener may be the one that closes this.
    free.release();
    boolean fromListener = Thread.currentThread() instanceof Worker worker && worker.isOf(this);
    try {
      asking.join(TimeUnit.SECONDS.toMillis(DRAIN_SECONDS));
      workers.shutdown();
      if (!fromListener && !workers.awaitTermination(DRAIN_SECONDS, TimeUnit.SECONDS)) {
        log.warn(
            "A listener of {} works for more than {} s after its consumer was closed; its messages"
                + " are delivered again",
            manner.name(),
            DRAIN_SECONDS);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private void run() {
    try {
      while (awaitOpen()) {
        free.acquire();
        int calls = 1 + free.drainPermits();
        if (!round(calls)) {
          awaitNews();
        }
      }
    } catch (InterruptedException e) {
      log.debug("The thread that asks for messages of {} was interrupted", manner.name(), e);
    }
  }

  /** Waits while this is suspended. False if it was closed. */
  private synchronized boolean awaitOpen() throws InterruptedException {
    while (!closing && isSuspended()) {
      long leftNanos = resumeAtNanos == 0 ? Long.MAX_VALUE : resumeAtNanos - System.nanoTime();
      wait(Math.max(1, TimeUnit.NANOSECONDS.toMillis(leftNanos)));
    }
    return !closing;
  }

  /**
   * Takes messages and has them worked on, unless this was suspended meanwhile: whoever suspends
   * waits for this.
   *
   * @param calls to spare
   * @return false if there were none
   */
  private synchronized boolean round(int calls) {
    int used = 0;
    try {
      if (closing || isSuspended()) {
        return true;
      }
      List<Delivery> found = receiver.poll(calls * manner.batch());
      succeeded();
      for (int i = 0; i < found.size(); i += manner.batch()) {
        List<Delivery> batch =
            List.copyOf(found.subList(i, Math.min(found.size(), i + manner.batch())));
        workers.execute(() -> work(batch));
        used++;
      }
      return used > 0;
    } catch (RuntimeException e) { // nothing may end this thread but closing
      failed(e);
      return false;
    } finally {
      free.release(calls - used);
    }
  }

  private void awaitNews() throws InterruptedException {
    try {
      receiver.awaitNews(WAIT_MS);
    } catch (RuntimeException e) {
      failed(e);
    }
    pauseIfFailing();
  }

  private synchronized void pauseIfFailing() throws InterruptedException {
    long untilNanos = System.nanoTime() + PAUSE_MS * NANOS_PER_MS;
    for (long leftNanos = PAUSE_MS * NANOS_PER_MS;
        failing && !closing && leftNanos > 0;
        leftNanos = untilNanos - System.nanoTime()) {
      wait(1 + leftNanos / NANOS_PER_MS);
    }
  }

  /** One line when it begins to fail, and one when it works again. */
  private synchronized void failed(RuntimeException cause) {
    if (!failing && !closing) {
      log.warn("No messages of {} for now; it is tried again", manner.name(), cause);
    }
    failing = true;
  }

  private void succeeded() {
    if (failing) {
      log.info("Messages of {} can be received again", manner.name());
    }
    failing = false;
  }

  private void work(List<Delivery> batch) {
    try {
      listener.accept(batch);
    } catch (RuntimeException | Error e) { // whatever the application throws
      log.warn(
          "The listener of {} failed; its messages are delivered again, beginning with {}",
          manner.name(),
          batch.get(0).message().id(),
          e);
      batch.stream()
          .filter(each -> !each.isSettled())
          .forEach(each -> each.retryLater(manner.retryDelayMs()));
    } finally {
      free.release();
    }
  }

  /** Calls the listener. */
  private static final class Worker extends Thread {

    private final Listening owner;

    Worker(Runnable task, Listening owner) {
      super(task, "openmessaging-" + owner.manner.name() + "-listener");
      this.owner = owner;
      setDaemon(true);
    }

    boolean isOf(Listening listening) {
      return owner == listening;
    }
  }
}
