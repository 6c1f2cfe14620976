package io.escrowmq.streams.runtime;

import static java.util.Objects.requireNonNull;

import io.escrowmq.stream.coordinator.Commit;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The commits of a task runner that the broker has not confirmed. The first commit is in flight, and each later commit is sent when its predecessor has been applied. Used only by the task runner's thread.
 */
final class CommitLine {

  /**
   * The task runner starts another batch with up to this many commits unconfirmed. Timer batches are quick here and slow at the broker, and event batches are the opposite; with only one commit, each side would wait for the other.
   */
  static final int MOST = 2;

  private final Lane.World world;
  private final Consumer<Commit> applied;
  private final Deque<Sealed> line = new ArrayDeque<>();
  private @Nullable CompletableFuture<Commit.Verdict> verdict;
  private long sentMs;
  private long committedCycle;
  private volatile long tookMs;

  private record Sealed(Commit commit, long cycle) {}

  CommitLine(Lane.World world, Consumer<Commit> applied) {
    this.world = world;
    this.applied = applied;
  }

  boolean isEmpty() {
    return line.isEmpty();
  }

  /**
   * Returns the newest batch up to which the broker has stored everything.
   */
  long committedCycle() {
    return committedCycle;
  }

  /**
   * Returns the duration of the last commit. Safe to call from any thread.
   */
  Duration took() {
    return Duration.ofMillis(tookMs);
  }

  void add(Commit commit, long cycle) {
    line.add(new Sealed(commit, cycle));
    if (line.size() == 1) {
      sendFirst();
    }
  }

  /**
   * Called when a batch has ended, with or without a commit.
   */
  void ended(long cycle) {
    committedCycle = line.isEmpty() ? cycle : committedCycle;
  }

  /**
   * Discards all pending commits. Nothing up to the given batch is sent any more.
   */
  void clear(long cycle) {
    line.clear();
    verdict = null;
    committedCycle = cycle;
  }

  /**
   * Handles the response if it has arrived. Returns false if the tasks were lost, and rethrows a failure of the commit.
   */
  boolean takeAnswer() {
    return verdict == null || !verdict.isDone() || awaitFirst();
  }

  /**
   * Handles only a successful response. Used in the middle of a batch, where a failure cannot be handled yet.
   */
  void takeGoodAnswer() {
    CompletableFuture<Commit.Verdict> answer = verdict;
    if (answer != null
        && answer.isDone()
        && !answer.isCompletedExceptionally()
        && answer.join() != Commit.Verdict.FENCED) {
      boolean unused = awaitFirst();
    }
  }

  /**
   * Waits until at most {@code left} commits are unconfirmed. Returns false if the tasks were lost, and rethrows the failure of a commit.
   */
  boolean awaitAllBut(int left) {
    boolean kept = true;
    while (kept && line.size() > left) {
      kept = awaitFirst();
    }
    return kept;
  }

  private boolean awaitFirst() {
    if (Answers.await(requireNonNull(verdict)) == Commit.Verdict.FENCED) {
      return false;
    }
    Sealed done = line.remove();
    verdict = null;
    committedCycle = done.cycle();
    tookMs = world.steadyMs().getAsLong() - sentMs;
    applied.accept(done.commit());
    if (!line.isEmpty()) {
      sendFirst();
    }
    return true;
  }

  private void sendFirst() {
    sentMs = world.steadyMs().getAsLong();
    verdict = world.waking(world.broker(world.home()).commit(line.element().commit()));
  }
}
