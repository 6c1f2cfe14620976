package io.escrowmq.server.jobs;

import io.escrowmq.http.api.HttpProblemException;
import io.escrowmq.job.protocol.JsonLines;
import io.escrowmq.job.protocol.PlannerRequest;
import io.escrowmq.job.protocol.PlannerResponse;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests, one at a time, to the planner: the child process that compiles SQL scripts and
 * runs them on sample messages. The process starts on demand, and is killed if a request takes too
 * long or after ten idle minutes. Thread-safe.
 */
public final class PlannerClient implements AutoCloseable {
  private static final Duration START_TIMEOUT = Duration.ofMinutes(2);
  private static final Duration IDLE_TIMEOUT = Duration.ofMinutes(10);
  private static final int MAX_SESSIONS = 8;

  private final ChildLauncher launcher;
  private final TimeSource time;
  private final ReentrantLock lock = new ReentrantLock(true);
  private final Semaphore sessions = new Semaphore(MAX_SESSIONS);
  private final AtomicLong lastSessionId = new AtomicLong();
  private volatile @Nullable PlannerProcess current;
  private long lastUsedMs;

  private record PlannerProcess(ChildProcess process, BlockingQueue<String> responses) {}

  PlannerClient(ChildLauncher launcher, TimeSource time) {
    this.launcher = launcher;
    this.time = time;
  }

  /** Returns the time for a start of the planner and for one request of every session. */
  public static Duration responseTimeout(Duration planTimeout) {
    return START_TIMEOUT.plus(planTimeout.multipliedBy(MAX_SESSIONS));
  }

  /** Opens a session, which the caller must close. */
  public PlannerSession open() {
    if (!sessions.tryAcquire()) {
      throw unavailable("The SQL planner is busy with " + MAX_SESSIONS + " requests");
    }
    return new PlannerSession();
  }

  /**
   * A sequence of requests to one planner process. The planner keeps the session's sample messages
   * in memory, so the session fails if that process ends. Not thread-safe.
   */
  public final class PlannerSession implements AutoCloseable {
    private final long id = lastSessionId.incrementAndGet();
    private @Nullable PlannerProcess planner;

    public long id() {
      return id;
    }

    /**
     * Sends a request and waits for the response.
     *
     * @throws HttpProblemException if the planner rejects the request, fails, or exceeds the
     *     timeout
     */
    public <T extends PlannerResponse> T call(PlannerRequest request, Class<T> type) {
      lock.lock();
      try {
        planner = planner == null ? started() : planner;
        if (!planner.process().isAlive()) {
          throw unavailable("The SQL planner has ended, probably because of another script");
        }
        planner.process().send(request);
        PlannerResponse response =
            receive(planner, launcher.settings().planTimeout(), PlannerClient::tooExpensive);
        if (response instanceof PlannerResponse.Rejected rejected) {
          throw new ScriptRejectedException(rejected);
        }
        return type.cast(response);
      } finally {
        lastUsedMs = time.steadyMs();
        lock.unlock();
      }
    }

    @Override
    public void close() {
      sessions.release();
      lock.lock();
      try {
        if (planner != null && planner.process().isAlive()) {
          call(new PlannerRequest.CloseSession(id), PlannerResponse.Done.class);
        }
      } finally {
        lock.unlock();
      }
    }
  }

  private PlannerProcess started() {
    PlannerProcess planner = current;
    if (planner != null && planner.process().isAlive()) {
      return planner;
    }
    close();
    BlockingQueue<String> responses = new LinkedBlockingQueue<>();
    try {
      planner = new PlannerProcess(launcher.startPlanner(responses::add), responses);
    } catch (IOException e) {
      throw unavailable("The SQL planner cannot start: " + e.getMessage());
    }
    current = planner;
    PlannerResponse _ =
        receive(
            planner,
            START_TIMEOUT,
            cause -> unavailable("The SQL planner cannot start: the process " + cause));
    return planner;
  }

  private static PlannerResponse receive(
      PlannerProcess planner, Duration timeout, Function<String, HttpProblemException> failure) {
    String line;
    try {
      line = planner.responses().poll(timeout.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      planner.process().kill();
      Thread.currentThread().interrupt();
      throw unavailable("The request was interrupted");
    }
    if (line == null) {
      planner.process().kill();
      throw failure.apply("did not finish within " + timeout.toMillis() + " ms");
    }
    if (line.isEmpty()) {
      throw failure.apply(planner.process().exitCause());
    }
    return JsonLines.parse(line, PlannerResponse.class);
  }

  private static HttpProblemException tooExpensive(String cause) {
    return new HttpProblemException(
        422,
        "SCRIPT_TOO_EXPENSIVE",
        "The SQL planner " + cause,
        "Simplify the script, use fewer messages, or check its Java functions. The time limit is escrowmq.jobs.plan-timeout.");
  }

  private static HttpProblemException unavailable(String cause) {
    return new HttpProblemException(
        503, "PLANNER_UNAVAILABLE", cause, "Try again; the server's log has the details.");
  }

  void closeIfIdle() {
    if (current != null && lock.tryLock()) {
      try {
        if (time.steadyMs() - lastUsedMs > IDLE_TIMEOUT.toMillis()) {
          close();
        }
      } finally {
        lock.unlock();
      }
    }
  }

  @Override
  public void close() {
    PlannerProcess planner = current;
    current = null;
    if (planner != null) {
      planner.process().kill();
    }
  }
}
