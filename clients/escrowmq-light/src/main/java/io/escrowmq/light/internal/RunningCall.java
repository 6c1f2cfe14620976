package io.escrowmq.light.internal;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One call of a listener or a saga step. A timeout and a shutdown end a call in the same way: they
 * abort its transactions, and then interrupt its thread. An aborted call cannot commit, and its
 * return is no acknowledgement. Thread-safe.
 */
public final class RunningCall {

  private static final Logger log = LoggerFactory.getLogger(RunningCall.class);

  private static final ThreadLocal<@Nullable RunningCall> CURRENT = new ThreadLocal<>();

  /** Keeps a deadline within the range in which readings of the clock can be compared. */
  private static final long MAX_TIMEOUT_NANOS = Long.MAX_VALUE / 4;

  private final ClientClock clock;
  private Duration timeout;

  /** Set by the first {@link #abortIfOverdue}, so that a short call never reads the clock. */
  private boolean hasDeadline;

  private long deadlineNanos;
  private @Nullable Thread thread;
  private boolean returned;
  private boolean keepsFailure;
  private boolean uncheckpointed;
  private volatile @Nullable String withoutAttempt;
  private int commits;
  private @Nullable Object attachment;
  private List<AbortHook> hooks = List.of();

  /** The reason of an abort, including one that waits for a commit. */
  private @Nullable CallAbortedException reason;

  private volatile @Nullable CallAbortedException aborted;

  /** The application's code. */
  @FunctionalInterface
  public interface Body {
    void run() throws Exception;
  }

  /** The registration of an action for {@link #onAbort}. */
  public interface Registration extends AutoCloseable {
    @Override
    void close();
  }

  public RunningCall(ClientClock clock, Duration timeout) {
    this.clock = clock;
    this.timeout = timeout;
  }

  /** Returns the call that the current thread runs. */
  public static Optional<RunningCall> current() {
    return Optional.ofNullable(CURRENT.get());
  }

  /**
   * Runs the call on the current thread, once, and clears the thread's interrupt flag.
   *
   * @return the reason if the call was aborted, or else what the body threw; null after a success
   */
  public @Nullable Throwable run(Body body) {
    synchronized (this) {
      if (aborted != null) {
        returned = true;
        return aborted;
      }
      thread = Thread.currentThread();
    }
    Throwable failure = null;
    CURRENT.set(this);
    try {
      body.run();
    } catch (Throwable e) { // everything that application code throws, including errors
      failure = e;
    }
    CURRENT.set(null);
    synchronized (this) {
      returned = true;
    }
    Thread.interrupted();
    return aborted == null || (keepsFailure && failure != null) ? failure : aborted;
  }

  /**
   * Runs a check on the call's thread, unaffected by an abort. If the check returns true, {@link
   * #run} prefers the body's failure to the abort's reason.
   */
  public boolean keepFailureIf(BooleanSupplier check) {
    setThread(null);
    Thread.interrupted();
    CURRENT.set(null);
    try {
      keepsFailure = check.getAsBoolean();
      return keepsFailure;
    } finally {
      CURRENT.set(this);
      setThread(Thread.currentThread());
    }
  }

  private synchronized void setThread(@Nullable Thread toInterrupt) {
    thread = toInterrupt;
  }

  /** Records, on the call's thread, that a plain listener acknowledges the call's messages. */
  public void markUncheckpointed() {
    uncheckpointed = true;
  }

  public boolean isUncheckpointed() {
    return uncheckpointed;
  }

  /** Limits the call to finding its message in the inbox; see {@link #requireAttempt}. */
  public void denyAttempt(String why) {
    withoutAttempt = why;
  }

  /** Throws if the message has no attempt left for the application's method. */
  public void requireAttempt() {
    String why = withoutAttempt;
    if (why != null) {
      throw new CallAbortedException(why, true);
    }
  }

  /**
   * Registers the abort of a transaction. The action runs on another thread before the interrupt,
   * or at once if the call is aborted already.
   *
   * @return the registration. After it has been closed, the action neither runs nor starts
   */
  public Registration onAbort(Consumer<Exception> action) {
    CallAbortedException already;
    synchronized (this) {
      already = aborted;
      if (already == null) {
        AbortHook hook = new AbortHook(action);
        if (hooks.isEmpty()) {
          hooks = new ArrayList<>(2);
        }
        hooks.add(hook);
        return hook;
      }
    }
    action.accept(already);
    return () -> {};
  }

  /**
   * Announces a commit, which no abort disturbs until {@link #afterCommit}.
   *
   * @throws CallAbortedException if the call was aborted; {@code afterCommit} is then not needed
   */
  public synchronized void beforeCommit() {
    if (reason != null && commits == 0) {
      abort(reason);
      throw reason;
    }
    commits++;
  }

  /** Ends the commit that {@link #beforeCommit} has announced, whether or not it succeeded. */
  public synchronized void afterCommit() {
    commits = Math.max(0, commits - 1);
  }

  /** Sets the deadline to this time from now, in place of the subscription's timeout. */
  public synchronized void limitTo(Duration limit) {
    timeout = limit;
    startTimeout(clock.nanos());
  }

  private void startTimeout(long nowNanos) {
    hasDeadline = true;
    deadlineNanos = nowNanos + Math.min(MAX_TIMEOUT_NANOS, TimeUnit.NANOSECONDS.convert(timeout));
  }

  /** Aborts the call if its deadline has passed. The owner calls this method at short intervals. */
  public synchronized void abortIfOverdue(long nowNanos) {
    if (!hasDeadline) {
      startTimeout(nowNanos);
    } else if (nowNanos - deadlineNanos >= 0 && aborted == null) {
      String message = "the call was aborted after its timeout of " + timeout.toMillis() + " ms";
      abort(new CallAbortedException(message, true, attachment));
    }
  }

  /**
   * Aborts the call without blocking, unless it has returned. During a commit, this method only
   * forbids further commits, and the owner must repeat it.
   */
  public synchronized void abort(CallAbortedException why) {
    if (returned || aborted != null) {
      return;
    }
    reason = why;
    if (commits > 0) {
      return;
    }
    if (thread != null) {
      why.setStackTrace(thread.getStackTrace()); // shows what the call waits for
    }
    aborted = why;
    List<AbortHook> toRun = List.copyOf(hooks);
    DaemonThreads.factory("abort")
        .newThread(() -> {
          toRun.reversed().forEach(hook -> hook.run(why));
          interrupt();
        })
        .start();
  }

  private synchronized void interrupt() {
    if (!returned && thread != null) {
      thread.interrupt();
    }
  }

  /** Throws the reason if the call was aborted. */
  public void requireNotAborted() {
    CallAbortedException why = aborted;
    if (why != null) {
      throw why;
    }
  }

  /** Gives the failure handler of a timeout the {@link CallAbortedException#attachment}. */
  public synchronized void attach(Object state) {
    attachment = state;
  }

  /** Returns the reason if the call was aborted. */
  public Optional<CallAbortedException> abortReason() {
    return Optional.ofNullable(aborted);
  }

  private final class AbortHook implements Registration {
    private final Consumer<Exception> action;

    /** Keeps the action from aborting a connection that has gone back to its pool. */
    private final ReentrantLock lock = new ReentrantLock();

    private boolean closed;

    AbortHook(Consumer<Exception> action) {
      this.action = action;
    }

    void run(CallAbortedException why) {
      lock.lock();
      try {
        if (!closed) {
          action.accept(why);
        }
      } catch (RuntimeException e) {
        log.warn("The transaction of an aborted call could not be aborted", e);
      } finally {
        lock.unlock();
      }
    }

    @Override
    public void close() {
      lock.lock();
      try {
        closed = true;
      } finally {
        lock.unlock();
      }
      synchronized (RunningCall.this) {
        hooks.remove(this);
      }
    }
  }
}
