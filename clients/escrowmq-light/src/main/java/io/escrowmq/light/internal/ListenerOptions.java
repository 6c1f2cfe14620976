package io.escrowmq.light.internal;

import java.util.concurrent.ThreadFactory;

/**
 * How a subscription calls its listener.
 *
 * @param batchSize the maximum number of messages for one call
 * @param mergesFetches whether an unordered call may combine waiting messages of several fetches,
 *     and therefore of several queues and topics
 * @param separatesRequests whether each request gets a call of its own, because the result of a
 *     call is one reply
 * @param threads creates unstarted threads, which may be virtual
 * @param checksInbox whether the listener skips processed messages, and calls {@link
 *     RunningCall#requireAttempt} for the others
 */
public record ListenerOptions(
    int batchSize,
    boolean mergesFetches,
    boolean separatesRequests,
    ThreadFactory threads,
    ProgressGate gate,
    boolean checksInbox) {

  /** Creates threads that keep the JVM running. */
  public static final ThreadFactory PLATFORM_THREADS =
      task -> {
        Thread thread = new Thread(task);
        thread.setDaemon(false);
        return thread;
      };

  public ListenerOptions(int batchSize, boolean mergesFetches, ThreadFactory threads) {
    this(batchSize, mergesFetches, false, threads, ProgressGate.NONE);
  }

  public ListenerOptions(
      int batchSize,
      boolean mergesFetches,
      boolean separatesRequests,
      ThreadFactory threads,
      ProgressGate gate) {
    this(batchSize, mergesFetches, separatesRequests, threads, gate, false);
  }

  public ListenerOptions withInbox(boolean checks) {
    return new ListenerOptions(batchSize, mergesFetches, separatesRequests, threads, gate, checks);
  }

  public ListenerOptions withGate(ProgressGate changed) {
    return new ListenerOptions(
        batchSize, mergesFetches, separatesRequests, threads, changed, checksInbox);
  }

  public boolean needsOwnCall(MessageView message) {
    return separatesRequests && message.isRequest();
  }
}
