package io.escrowmq.light;

import io.escrowmq.light.internal.Address;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.Request;
import io.escrowmq.light.internal.Signer;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The settings and threads shared by all connections and requests of one client. Thread-safe.
 */
final class Transport {

  private static final Logger log = LoggerFactory.getLogger(Transport.class);

  private final @Nullable SSLContext tls;
  private volatile @Nullable Signer signer;
  private final Duration timeout;
  private final ClientEvents events;
  private final ClientClock clock;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, daemons("timer"));

  /**
   * At most one thread per connection; a thread exits after one idle minute.
   */
  private final ExecutorService writers = Executors.newCachedThreadPool(daemons("writer"));

  Transport(
      @Nullable SSLContext tls,
      @Nullable Signer signer,
      Duration timeout,
      ClientEvents events,
      ClientClock clock) {
    this.tls = tls;
    this.signer = signer;
    this.timeout = timeout;
    this.events = events;
    this.clock = clock;
    timer.setRemoveOnCancelPolicy(true);
  }

  static ThreadFactory daemons(String purpose) {
    return task -> {
      Thread thread = new Thread(task, "escrowmq-" + purpose);
      thread.setDaemon(true);
      return thread;
    };
  }

  /**
   * Returns the plain socket if TLS is disabled; otherwise a TLS socket whose server certificate matches the address's host name.
   */
  Socket secured(Socket plain, Address address) throws IOException {
    if (tls == null) {
      return plain;
    }
    SSLSocket secured =
        (SSLSocket)
            tls.getSocketFactory().createSocket(plain, address.host(), address.port(), true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secured.setSSLParameters(parameters);
    secured.startHandshake();
    return secured;
  }

  List<String> fieldsOf(Request request) {
    Signer user = signer;
    return user == null ? request.fields() : user.fieldsOf(request);
  }

  /**
   * Sets the signer for subsequent requests.
   */
  void signWith(@Nullable Signer user) {
    signer = user;
  }

  ClientClock clock() {
    return clock;
  }

  Duration timeout() {
    return timeout;
  }

  /** When a request that begins now is given up, by {@link ClientClock#nanos}. */
  long deadline() {
    return clock.nanos() + timeout.toNanos();
  }

  void tell(Consumer<ClientEvents> event) {
    try {
      event.accept(events);
    } catch (RuntimeException | Error e) { // includes a missing class of a metrics library
      log.warn("The application's ClientEvents threw an exception; the client continues", e);
    }
  }

  /**
   * Runs a non-blocking task after a delay, or immediately if the client is closed.
   */
  void later(long pauseMs, Runnable task) {
    Future<?> unused = schedule(pauseMs, task);
  }

  /**
   * Like {@link #later}, but returns a future by which the task can be cancelled.
   */
  Future<?> schedule(long pauseMs, Runnable task) {
    try {
      return timer.schedule(guarded(task), pauseMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException closed) {
      task.run();
      return Futures.DONE;
    }
  }

  /**
   * Runs a non-blocking task periodically until it is cancelled.
   */
  Future<?> every(long pauseMs, Runnable task) {
    return timer.scheduleWithFixedDelay(guarded(task), 0, pauseMs, TimeUnit.MILLISECONDS);
  }

  private static Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) { // the timer would silently cancel a periodic task
        log.error("A task of the client failed; please report it", e);
      }
    };
  }

  /**
   * Runs a task that may block on a socket. Drops the task if the client is closed.
   */
  void write(Runnable task) {
    try {
      writers.execute(task);
    } catch (RejectedExecutionException closed) {
      log.debug("Dropped a write because the client is closed", closed);
    }
  }

  boolean isClosed() {
    return timer.isShutdown();
  }

  /**
   * Shuts down the threads. Delayed tasks that are already scheduled still run, and find the client closed.
   */
  void close() {
    timer.shutdown();
    writers.shutdown();
  }
}
