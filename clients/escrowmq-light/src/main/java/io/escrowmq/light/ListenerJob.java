package io.escrowmq.light;

import io.escrowmq.light.internal.DelayLevels;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.FetchedBatch;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes messages to the listener in consecutive calls on one thread. A job covers a single
 * message, a batch or, for ordered consumption, all messages fetched from one queue. Accessed by
 * one thread at a time.
 */
final class ListenerJob {

  private static final Logger log = LoggerFactory.getLogger(ListenerJob.class);

  /** The backoff before a local retry of a message that the broker did not take back. */
  private static final Duration LOCAL_RETRY_BACKOFF = Duration.ofSeconds(5);

  private static final long CONFIRMATION_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

  private final ListenerPool listenerPool;
  private final FetchedBatch fetchedBatch;
  private final List<InFlightMessage> inFlight;
  private int next;
  private int batchSize;

  /** The number of local retries of the message at index {@code next}. */
  private int failures;

  private boolean retrying;
  private long resumeNanos;
  private long confirmedNanos;

  ListenerJob(
      ListenerPool listenerPool,
      FetchedBatch fetchedBatch,
      List<InFlightMessage> inFlight,
      int batchSize) {
    this.listenerPool = listenerPool;
    this.fetchedBatch = fetchedBatch;
    this.inFlight = inFlight;
    this.batchSize = batchSize;
    this.confirmedNanos = listenerPool.clock().nanos();
  }

  int bytesEach() {
    return fetchedBatch.bytesEach();
  }

  int remaining() {
    return inFlight.size() - next;
  }

  /**
   * Whether this job, which waits to retry a failed message, should run again: the backoff has
   * elapsed, or the message may have gone to another consumer. Also records progress, so that a
   * long backoff is not reported as a stalled listener.
   */
  boolean isDue(long nowNanos) {
    fetchedBatch.recordProgress(nowNanos);
    return nowNanos - resumeNanos >= 0 || !inFlight.get(next).isValid();
  }

  /**
   * Handles the failure of a listener call that a {@link BulkListenerJob} made with all messages of
   * this job, and then continues like {@link #run}.
   */
  void runAfter(Throwable failure) {
    if (afterCall(inFlight, received(inFlight), failure)) {
      run();
    }
  }

  /** Processes messages until none remain or a message has to wait for a local retry. */
  void run() {
    boolean proceed = true;
    while (proceed && remaining() > 0) {
      List<InFlightMessage> slice = nextSlice();
      if (listenerPool.isAbandoned() || (retrying && listenerPool.isClosing())) {
        settle(remaining(), InFlightMessage::redeliverNow);
      } else if (begin(slice)) {
        proceed = process(slice);
      } else if (!listenerPool.isAbandoned()) {
        int dropped = listenerPool.listening().isOrdered() ? remaining() : slice.size();
        if (listenerPool.listening().isPop()) {
          log.warn(
              "{} is skipping {} messages because a lease has expired or was lost; they"
                  + " will be redelivered",
              listenerPool,
              dropped);
        }
        settle(dropped, InFlightMessage::drop);
      }
    }
  }

  /** Returns the messages of the next listener call. */
  private List<InFlightMessage> nextSlice() {
    int limit = next + Math.min(batchSize, remaining());
    int end = next;
    while (end < limit && !needsOwnCall(inFlight.get(end))) {
      end++;
    }
    return inFlight.subList(next, Math.max(end, next + 1));
  }

  private boolean needsOwnCall(InFlightMessage message) {
    return listenerPool.options().needsOwnCall(message.message());
  }

  /**
   * Whether the messages may be processed. A skip or reset gives an ordered queue to the next
   * consumer at once, so a job that has waited first confirms its lease. So does each message of a
   * slow batch that has failed.
   */
  private boolean begin(List<InFlightMessage> slice) {
    Listening listening = listenerPool.listening();
    if (needsConfirmation(listening) && slice.get(0).isValid()) {
      slice.get(0).confirm(listening.leaseTime());
      if (listening.isOrdered()) { // an ordered queue loses all its leases together
        confirmedNanos = listenerPool.clock().nanos();
      }
      if (listenerPool.isAbandoned()) {
        return false;
      }
    }
    for (InFlightMessage message : slice) {
      if (!message.begin()) {
        return false;
      }
    }
    return true;
  }

  private boolean needsConfirmation(Listening listening) {
    return listening.isPop()
        && (listening.isOrdered() || batchSize < listenerPool.batchSize())
        && (retrying
            || listenerPool.clock().nanos() - confirmedNanos > CONFIRMATION_INTERVAL_NANOS);
  }

  /** Whether the job has neither a local retry nor a message that needs its own call. */
  boolean mayMerge() {
    for (InFlightMessage message : inFlight) {
      if (needsOwnCall(message)) {
        return false;
      }
    }
    return !retrying;
  }

  /**
   * Passes all messages of jobs that have not started to one listener call. After a failure, {@link
   * #run} passes the messages one by one.
   */
  static void callTogether(ListenerPool listenerPool, List<ListenerJob> jobs) {
    List<Received> messages = new ArrayList<>();
    for (ListenerJob job : jobs) {
      if (!job.begin(job.inFlight)) {
        return;
      }
      messages.addAll(job.received(job.inFlight));
    }
    Throwable failure = listenerPool.call(messages, jobs.get(0).fetchedBatch);
    if (failure == null) {
      jobs.forEach(job -> job.settle(job.remaining(), InFlightMessage::acknowledge));
    } else {
      logBatchFailure(listenerPool, messages.size(), failure);
      jobs.forEach(job -> job.batchSize = 1);
    }
  }

  private static void logBatchFailure(ListenerPool listenerPool, int size, Throwable failure) {
    log.warn(
        "{} failed on a batch of {} messages; retrying them one by one",
        listenerPool,
        size,
        failure);
  }

  private boolean process(List<InFlightMessage> slice) {
    List<Received> messages = received(slice);
    return afterCall(slice, messages, listenerPool.call(messages, fetchedBatch));
  }

  private List<Received> received(List<InFlightMessage> slice) {
    List<Received> messages = new ArrayList<>(slice.size());
    slice.forEach(lease -> messages.add(listenerPool.received(lease, failures)));
    return messages;
  }

  /** Settles or retries the messages of a listener call. Returns false if the job has to wait. */
  private boolean afterCall(
      List<InFlightMessage> slice, List<Received> messages, @Nullable Throwable failure) {
    if (failure == null) {
      failures = 0;
      retrying = false;
      boolean orderIsBroken =
          listenerPool.listening().isOrdered()
              && !slice.stream().allMatch(InFlightMessage::isValid);
      settle(slice.size(), InFlightMessage::acknowledge);
      if (orderIsBroken) {
        // Drop the remaining messages, so that they are redelivered in order after the messages
        // that are no longer valid.
        settle(remaining(), InFlightMessage::drop);
      }
      return true;
    }
    if (listenerPool
        .isAbandoned()) { // the listener was interrupted, which is not a failure of the messages
      return true;
    }
    if (slice.size() > 1) {
      logBatchFailure(listenerPool, slice.size(), failure);
      batchSize = 1;
      return true;
    }
    Verdict verdict = verdictOn(messages.get(0), failure);
    return verdict.kind() == Verdict.Kind.POSTPONE
        ? postpone(verdict.pause().orElseThrow())
        : handleFailure(slice.get(0), messages.get(0), failure, verdict);
  }

  private boolean handleFailure(
      InFlightMessage inFlightMessage, Received message, Throwable failure, Verdict verdict) {
    Listening listening = listenerPool.listening();
    int attempt = message.attempt();
    Optional<Duration> pause = verdict.pause().or(() -> listening.backoffAfter(attempt));
    FailureSummary summary = FailureSummary.of(verdict.cause().orElse(failure));
    boolean dead =
        verdict.kind() == Verdict.Kind.DEAD_LETTER
            || attempt >= listening.failurePolicy().attempts().orElse(Integer.MAX_VALUE);
    if (verdict.kind() == Verdict.Kind.DONE
        || (dead && sendToDeadLetters(inFlightMessage, attempt, summary))) {
      settle(1, InFlightMessage::acknowledge);
    } else if (dead) {
      return pause(LOCAL_RETRY_BACKOFF);
    } else if (listening.isOrdered()) {
      return pause(pause.orElseGet(() -> listening.defaultBackoffAfter(attempt)));
    } else if (inFlightMessage.retryLater(attempt, pause, summary)) {
      settle(1, ended -> {});
    } else {
      return pause(pause.orElse(LOCAL_RETRY_BACKOFF));
    }
    failures = 0;
    retrying = false;
    return true;
  }

  private boolean sendToDeadLetters(
      InFlightMessage inFlightMessage, int attempt, FailureSummary failure) {
    return listenerPool.listening().isBroadcast()
        || listenerPool.sendBack(inFlightMessage, DelayLevels.NEVER, attempt, failure);
  }

  private Verdict verdictOn(Received message, Throwable failure) {
    Optional<FailureHandler> handler = listenerPool.listening().failurePolicy().handler();
    try {
      if (handler.isPresent()) {
        return Objects.requireNonNull(
            handler.get().failed(message, failure), "the failure handler returned null");
      }
    } catch (RuntimeException | Error e) { // any exception from application code
      log.error("The failure handler of {} threw an exception", listenerPool.listening(), e);
    } finally {
      listenerPool.clearInterrupt();
    }
    log.warn("{} failed on {}, attempt {}", listenerPool, message, message.attempt(), failure);
    return listenerPool.listening().isBroadcast() ? Verdict.done() : Verdict.retry();
  }

  /**
   * Schedules a local retry of the next message. Returns true if the pool is closing, so that the
   * job continues and returns its messages instead of waiting.
   */
  private boolean pause(Duration time) {
    failures++;
    return postpone(time);
  }

  /** Like {@link #pause}, without counting an attempt. */
  private boolean postpone(Duration time) {
    retrying = true;
    resumeNanos = listenerPool.clock().nanos() + time.toNanos();
    return listenerPool.isClosing();
  }

  private void settle(int count, Consumer<InFlightMessage> action) {
    for (int i = 0; i < count; i++) {
      action.accept(inFlight.get(next++));
      listenerPool.onSettled(fetchedBatch, 1);
    }
  }

  /** A {@link ListenerJob} in the queue of a {@link ListenerPool}. Runs once. */
  static final class ListenerTask implements Runnable {
    private final ListenerPool listenerPool;
    private final ListenerJob job;
    private final int count;
    private final @Nullable Queue<Runnable> mergeFrom;

    /**
     * Creates the task.
     *
     * @param mergeFrom the queue whose next tasks may join this task's listener call; null for none
     */
    ListenerTask(ListenerPool listenerPool, ListenerJob job, @Nullable Queue<Runnable> mergeFrom) {
      this.listenerPool = listenerPool;
      this.job = job;
      this.count = job.remaining();
      this.mergeFrom = mergeFrom != null && job.mayMerge() ? mergeFrom : null;
    }

    @Override
    public void run() {
      if (mergeFrom == null) {
        finish();
        return;
      }
      List<ListenerTask> tasks = new ArrayList<>(List.of(this));
      int room = listenerPool.batchSize() - count;
      while (mergeFrom.peek() instanceof ListenerTask next
          && next.mergeFrom != null
          && next.count <= room
          && mergeFrom.remove(next)) {
        tasks.add(next);
        room -= next.count;
      }
      if (tasks.size() > 1 && !listenerPool.isAbandoned()) {
        ListenerJob.callTogether(listenerPool, tasks.stream().map(task -> task.job).toList());
      }
      tasks.forEach(ListenerTask::finish);
    }

    /** Processes the messages that no merged call has settled. */
    private void finish() {
      job.run();
      listenerPool.onJobRun(job, count);
    }
  }
}
