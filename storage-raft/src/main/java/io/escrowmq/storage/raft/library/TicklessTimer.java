package io.escrowmq.storage.raft.library;

import com.alipay.sofa.jraft.util.NamedThreadFactory;
import com.alipay.sofa.jraft.util.timer.Timeout;
import com.alipay.sofa.jraft.util.timer.Timer;
import com.alipay.sofa.jraft.util.timer.TimerTask;
import java.util.Set;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A timer with its own thread, which wakes up only when a task is due. Thread-safe. */
final class TicklessTimer implements Timer {

  private static final Logger log = LoggerFactory.getLogger(TicklessTimer.class);

  private final ScheduledThreadPoolExecutor thread;

  TicklessTimer(String name) {
    thread = new ScheduledThreadPoolExecutor(1, new NamedThreadFactory(name, true));
    thread.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public Timeout newTimeout(TimerTask task, long delay, TimeUnit unit) {
    ScheduledTask scheduledTask =
        new ScheduledTask(this, task, new AtomicReference<>(State.WAITING));
    var _ = thread.schedule(scheduledTask, delay, unit);
    return scheduledTask;
  }

  /** Tasks that have not started yet never run. */
  @Override
  public Set<Timeout> stop() {
    thread.shutdown();
    return Set.of();
  }

  private enum State {
    WAITING,
    BEGUN,
    CANCELLED
  }

  private record ScheduledTask(TicklessTimer timer, TimerTask task, AtomicReference<State> state)
      implements Timeout, Runnable {

    @Override
    public void run() {
      if (state.compareAndSet(State.WAITING, State.BEGUN)) {
        try {
          task.run(this);
        } catch (Exception e) {
          log.warn("a timer's task failed", e);
        }
      }
    }

    /** Returns true if the task has not started and never will. */
    @Override
    public boolean cancel() {
      return state.compareAndSet(State.WAITING, State.CANCELLED);
    }

    @Override
    public boolean isExpired() {
      return state.get() == State.BEGUN;
    }

    @Override
    public boolean isCancelled() {
      return state.get() == State.CANCELLED;
    }
  }
}
