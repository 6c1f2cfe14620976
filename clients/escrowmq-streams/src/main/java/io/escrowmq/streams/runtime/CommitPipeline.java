package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.streams.runtime.responses.ResponseFutures;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commits of a task runner that the broker has not confirmed. The first commit is in flight,
 * and each later commit is sent when its predecessor has been applied. Used only by the task
 * runner's thread.
 */
final class CommitPipeline {

  /**
   * The maximum number of unconfirmed commits with which the task runner starts another batch. A
   * batch of timers is quick to build and slow for the broker to apply, while a batch of events is
   * slow to build and quick to apply. With a limit of one, the runner and the broker would
   * therefore often wait for each other.
   */
  static final int MAX_UNCONFIRMED = 2;

  private final TaskRunner.RunnerContext runnerContext;
  private final Consumer<Commit> applied;
  private final Deque<PendingCommit> pending = new ArrayDeque<>();
  private @Nullable CompletableFuture<Commit.Verdict> verdict;
  private long sentMs;
  private long committedBatch;
  private volatile long lastDurationMs;

  private record PendingCommit(Commit commit, long batchNumber) {}

  CommitPipeline(TaskRunner.RunnerContext runnerContext, Consumer<Commit> applied) {
    this.runnerContext = runnerContext;
    this.applied = applied;
  }

  boolean isEmpty() {
    return pending.isEmpty();
  }

  /**
   * Returns the number of the newest batch that the broker has committed, together with all earlier
   * batches.
   */
  long committedBatch() {
    return committedBatch;
  }

  /** Returns the duration of the last commit. Safe to call from any thread. */
  Duration lastDuration() {
    return Duration.ofMillis(lastDurationMs);
  }

  void add(Commit commit, long batchNumber) {
    pending.add(new PendingCommit(commit, batchNumber));
    if (pending.size() == 1) {
      sendFirst();
    }
  }

  /**
   * Called when a batch has ended. If no commit is pending, the batch counts as committed at once.
   */
  void onBatchEnded(long batchNumber) {
    committedBatch = pending.isEmpty() ? batchNumber : committedBatch;
  }

  /**
   * Discards all pending commits, after the task runner has dropped its local state. The batches up
   * to the given number then count as finished.
   */
  void clear(long batchNumber) {
    pending.clear();
    verdict = null;
    committedBatch = batchNumber;
  }

  /**
   * Handles the response to the commit in flight if it has arrived. Returns false if the commit was
   * fenced because the runner has lost a task, and rethrows a failure of the commit.
   */
  boolean pollResponse() {
    return verdict == null || !verdict.isDone() || awaitFirst();
  }

  /**
   * Handles the response to the commit in flight if it has arrived and reports success. This
   * variant is called in the middle of a batch, where the task runner cannot discard its state; a
   * failure is left for {@link #pollResponse}.
   */
  void pollSuccess() {
    CompletableFuture<Commit.Verdict> answer = verdict;
    if (answer != null
        && answer.isDone()
        && !answer.isCompletedExceptionally()
        && answer.join() != Commit.Verdict.FENCED) {
      boolean unused = awaitFirst();
    }
  }

  /**
   * Waits until at most {@code left} commits are unconfirmed. Returns false if a commit was fenced
   * because the runner has lost a task, and rethrows the failure of a commit.
   */
  boolean awaitAllBut(int left) {
    boolean kept = true;
    while (kept && pending.size() > left) {
      kept = awaitFirst();
    }
    return kept;
  }

  private boolean awaitFirst() {
    if (ResponseFutures.await(requireNonNull(verdict)) == Commit.Verdict.FENCED) {
      return false;
    }
    PendingCommit done = pending.remove();
    verdict = null;
    committedBatch = done.batchNumber();
    lastDurationMs = runnerContext.steadyMs().getAsLong() - sentMs;
    applied.accept(done.commit());
    if (!pending.isEmpty()) {
      sendFirst();
    }
    return true;
  }

  private void sendFirst() {
    sentMs = runnerContext.steadyMs().getAsLong();
    verdict =
        runnerContext.wakeOnCompletion(
            runnerContext.broker(runnerContext.home()).commit(pending.element().commit()));
  }
}
