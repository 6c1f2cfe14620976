package io.escrowmq.broker.pop;

import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs jobs sequentially, in rounds. Each round runs the waiting jobs, writes their changes, and
 * then completes their futures. Jobs that arrive while a round is being written therefore share the
 * next write. Submitting is thread-safe and does not block.
 */
final class GroupCommitExecutor {

  private static final int MAX_JOBS = 512;

  private final Executor workers;
  private final Round round;
  private final Queue<Job<?>> jobs = new ConcurrentLinkedQueue<>();
  private final AtomicInteger backlog = new AtomicInteger();

  GroupCommitExecutor(Executor workers, Round round) {
    this.workers = workers;
    this.round = round;
  }

  /** The callbacks of a round. Called by one thread at a time. */
  interface Round {

    /** Whether the round can accept another job. */
    boolean hasRoom();

    /** Persists the changes of the round's jobs. Blocks. A failure fails all jobs of the round. */
    void write();

    /** Called when the write has failed, to discard the round's changes. */
    void onWriteFailed(Throwable failure);

    /**
     * Called after the futures of the round's jobs have been completed. Returns an action that runs
     * outside the rounds, and so may wait for another one.
     */
    Runnable onCompleted();
  }

  /**
   * Queues the job for a round.
   *
   * @param work the job; if it throws, it must not have changed anything
   */
  <T> CompletionStage<T> submit(Supplier<T> work) {
    Job<T> job = new Job<>(work);
    jobs.add(job);
    if (backlog.getAndIncrement() == 0) {
      startRound();
    }
    return job.answer;
  }

  private void startRound() {
    try {
      workers.execute(this::run);
    } catch (RejectedExecutionException _) {
      run(); // The broker is closing, and the callers of the jobs must not wait for ever.
    }
  }

  private void run() {
    int done = runRound();
    Runnable followUp = round.onCompleted();
    if (backlog.addAndGet(-done) > 0) {
      startRound();
    }
    followUp.run();
  }

  private int runRound() {
    List<Job<?>> taken = new ArrayList<>();
    for (Job<?> job = jobs.poll(); job != null; job = next(taken)) {
      job.run();
      taken.add(job);
    }
    Throwable failure = null;
    try {
      round.write();
    } catch (RuntimeException | Error e) {
      failure = e;
      round.onWriteFailed(e);
    }
    for (Job<?> job : taken) {
      job.answer(failure);
    }
    return taken.size();
  }

  private @Nullable Job<?> next(List<Job<?>> taken) {
    return taken.size() < MAX_JOBS && round.hasRoom() ? jobs.poll() : null;
  }

  private static final class Job<T> {
    private final Supplier<T> work;
    private final CompletableFuture<T> answer = new CompletableFuture<>();
    private @Nullable T result;
    private @Nullable Throwable failed;

    Job(Supplier<T> work) {
      this.work = work;
    }

    void run() {
      try {
        result = work.get();
      } catch (RuntimeException | Error e) {
        failed = e;
      }
    }

    void answer(@Nullable Throwable writeFailed) {
      T value = result;
      Throwable failure = failed == null ? writeFailed : failed;
      if (failure != null || value == null) {
        if (value instanceof QueuePopResult given) {
          given.close();
        }
        answer.completeExceptionally(
            failure == null ? new IllegalStateException("a job returned no result") : failure);
      } else {
        answer.complete(value);
      }
    }
  }
}
