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
 * The commits of a lane that the broker has not confirmed. The first one is on its way, and each
 * other one is sent when the one before it is applied. For the lane's thread.
 */
final class CommitLine {

  /**
   * With so many, the lane begins another cycle. Cycles of timers are short here and long at the
   * broker, those of events the other way round: with only one, each side waits for the other.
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

  /** The broker has all that this cycle and earlier ones did. */
  long committedCycle() {
    return committedCycle;
  }

  /** How long the last one took. For any thread. */
  Duration took() {
    return Duration.ofMillis(tookMs);
  }

  void add(Commit commit, long cycle) {
    line.add(new Sealed(commit, cycle));
    if (line.size() == 1) {
      sendFirst();
    }
  }

  /** A cycle has ended, with or without a commit. */
  void ended(long cycle) {
    committedCycle = line.isEmpty() ? cycle : committedCycle;
  }

  /** Forgets them all: nothing up to this cycle is sent any more. */
  void clear(long cycle) {
    line.clear();
    verdict = null;
    committedCycle = cycle;
  }

  /** Takes the answer if it is there. False if the tasks are lost; throws what it failed with. */
  boolean takeAnswer() {
    return verdict == null || !verdict.isDone() || awaitFirst();
  }

  /** The same in the middle of a cycle, where a bad answer has to wait. */
  void takeGoodAnswer() {
    CompletableFuture<Commit.Verdict> answer = verdict;
    if (answer != null
        && answer.isDone()
        && !answer.isCompletedExceptionally()
        && answer.join() != Commit.Verdict.FENCED) {
      boolean unused = awaitFirst();
    }
  }

  /** Waits until at most so many are left. False if the tasks are lost; throws as the first did. */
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
