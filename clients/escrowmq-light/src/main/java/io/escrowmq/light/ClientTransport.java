package io.escrowmq.light;

import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.DaemonThreads;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.RequestSigner;
import io.escrowmq.light.internal.ServerEndpoint;
import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The settings and threads shared by all connections and requests of one client. Thread-safe. */
final class ClientTransport {

  private static final Logger log = LoggerFactory.getLogger(ClientTransport.class);

  /**
   * The default event listener, which does nothing. With this listener, the client measures no
   * durations for events.
   */
  static final ClientEvents NO_EVENTS = new ClientEvents() {};

  private final @Nullable SSLContext tls;
  private volatile @Nullable RequestSigner signer;
  private final Duration timeout;
  private final ClientEvents events;
  private final ClientClock clock;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, DaemonThreads.ioFactory("timer"));

  /**
   * The threads that write to sockets. Each connection uses at most one thread at a time; a thread
   * exits after one idle minute.
   */
  private final ExecutorService writers =
      Executors.newCachedThreadPool(DaemonThreads.ioFactory("writer"));

  ClientTransport(
      @Nullable SSLContext tls,
      @Nullable RequestSigner signer,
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

  /**
   * Returns the plain socket if TLS is disabled; otherwise a TLS socket whose server certificate
   * matches the address's host name.
   */
  Socket secured(Socket plain, ServerEndpoint serverEndpoint) throws IOException {
    if (tls == null) {
      return plain;
    }
    SSLSocket secured =
        (SSLSocket)
            tls.getSocketFactory()
                .createSocket(plain, serverEndpoint.host(), serverEndpoint.port(), true);
    SSLParameters parameters = secured.getSSLParameters();
    parameters.setEndpointIdentificationAlgorithm("HTTPS");
    secured.setSSLParameters(parameters);
    secured.startHandshake();
    return secured;
  }

  List<String> fieldsOf(OutboundRequest request) {
    RequestSigner user = signer;
    return user == null ? request.fields() : user.fieldsOf(request);
  }

  /** Sets the signer for subsequent requests. */
  void signWith(@Nullable RequestSigner user) {
    signer = user;
  }

  ClientClock clock() {
    return clock;
  }

  Duration timeout() {
    return timeout;
  }

  /** Returns the deadline, in {@link ClientClock#nanos} time, of a request that starts now. */
  long deadline() {
    return clock.nanos() + timeout.toNanos();
  }

  /** Whether the application listens to events. */
  boolean hasEvents() {
    return !NO_EVENTS.equals(events);
  }

  void emit(Consumer<ClientEvents> event) {
    try {
      event.accept(events);
    } catch (RuntimeException | Error e) { // includes a missing class of a metrics library
      log.warn("The application's ClientEvents threw an exception; the client continues", e);
    }
  }

  /** Runs a non-blocking task after a delay, or immediately if the client is closed. */
  void runLater(long delayMs, Runnable task) {
    Future<?> unused = schedule(delayMs, task);
  }

  /** Like {@link #runLater}, but returns a future by which the task can be cancelled. */
  Future<?> schedule(long delayMs, Runnable task) {
    try {
      return timer.schedule(guarded(task), delayMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException closed) {
      task.run();
      return ClientFutures.DONE;
    }
  }

  /** Runs a non-blocking task periodically until it is cancelled. */
  Future<?> scheduleRepeating(long delayMs, Runnable task) {
    return timer.scheduleWithFixedDelay(guarded(task), 0, delayMs, TimeUnit.MILLISECONDS);
  }

  private static Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) { // uncaught, it would cancel a periodic task
        log.error("Unexpected error in a scheduled client task; please report this as a bug", e);
      }
    };
  }

  /** Runs a task that may block on a socket. Drops the task if the client is closed. */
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
   * Shuts down the threads. Delayed tasks that are already scheduled still run, and find the client
   * closed.
   */
  void close() {
    timer.shutdown();
    writers.shutdown();
  }

  String user() {
    RequestSigner current = signer;
    return current == null ? "" : current.user();
  }
}
