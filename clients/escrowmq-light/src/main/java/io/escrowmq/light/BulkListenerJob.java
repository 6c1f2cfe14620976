package io.escrowmq.light;

import io.escrowmq.light.internal.FetchedBatch;
import io.escrowmq.light.internal.MessageView;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Passes a range of pulled messages to the listener on one thread, and updates the pool's counters
 * once for the whole range. This saves the cost of one task per message when the listener is fast.
 * If the listener fails or becomes slow, the messages that have not started go to ordinary {@link
 * ListenerJob}s. Thread-safe.
 */
final class BulkListenerJob implements Runnable {

  private static final int SPLIT = -1;

  private final ListenerPool listenerPool;
  private final FetchedBatch fetchedBatch;
  private final Source source;
  private final int start;
  private final int end;

  /** The index of the first message that has not started, or {@link #SPLIT}. */
  private final AtomicInteger next;

  /**
   * Whether this job was already running at the previous {@link #splitIfSlow}. Used only by the
   * timer thread.
   */
  private boolean wasSeenRunning;

  /** The messages of one pull, by index. */
  interface Source {
    List<MessageView> messages();

    Received.Origin origin();

    /**
     * Returns the messages from index {@code from} up to but excluding {@code to}, for a {@link
     * ListenerJob}. No message is requested twice.
     */
    List<InFlightMessage> inFlight(int from, int to, boolean begun);

    /** Called before the first listener call. Returns false if no message may start. */
    boolean begin();

    /** Whether further messages may start. */
    boolean isOpen();

    /** Records that messages are processed, so that the committed offset may pass them. */
    void finish(int from, int to);

    /**
     * Records that the job is no longer running. The counterpart of a successful {@link #begin}.
     */
    void end();
  }

  BulkListenerJob(
      ListenerPool listenerPool, FetchedBatch fetchedBatch, Source source, int start, int end) {
    this.listenerPool = listenerPool;
    this.fetchedBatch = fetchedBatch;
    this.source = source;
    this.start = start;
    this.end = end;
    this.next = new AtomicInteger(start);
  }

  @Override
  public void run() {
    if (!source.begin()) {
      splitRest();
      return;
    }
    long beforeNanos = listenerPool.clock().nanos();
    int finished = process();
    splitRest();
    listenerPool.onFinishedInBulk(fetchedBatch, finished, beforeNanos);
    source.end();
  }

  /** Returns the number of messages that the listener has processed. */
  private int process() {
    int batchSize = listenerPool.batchSize();
    int from = start;
    while (from < end && source.isOpen() && !listenerPool.isAbandoned()) {
      int to = Math.min(end, from + batchSize);
      if (!next.compareAndSet(from, to)) {
        break;
      }
      List<Received> messages = received(from, to);
      Throwable failure = listenerPool.callUntimed(messages);
      if (failure != null) {
        splitRest();
        listenerPool.continueAfterFailure(fetchedBatch, source.inFlight(from, to, true), failure);
        break;
      }
      source.finish(from, to);
      from = to;
    }
    return from - start;
  }

  private List<Received> received(int from, int to) {
    if (to - from == 1) {
      return List.of(listenerPool.received(source.messages().get(from), source.origin(), 0));
    }
    List<Received> messages = new ArrayList<>(to - from);
    for (int i = from; i < to; i++) {
      messages.add(listenerPool.received(source.messages().get(i), source.origin(), 0));
    }
    return messages;
  }

  /**
   * Passes the remaining messages to {@code ListenerJob}s if this job was already running at the
   * subscription's previous tick. Called on the timer thread at each tick.
   */
  void splitIfSlow() {
    if (wasSeenRunning) {
      splitRest();
    }
    wasSeenRunning = true;
  }

  /**
   * Passes the messages that have not started to {@code ListenerJob}s. Synchronized, so that the
   * listener thread cannot move on to later messages while the timer thread is still submitting the
   * new jobs.
   */
  synchronized void splitRest() {
    int from = next.getAndSet(SPLIT);
    if (from != SPLIT) {
      listenerPool.takeOver(fetchedBatch, source.inFlight(from, end, false), end - start);
    }
  }
}
