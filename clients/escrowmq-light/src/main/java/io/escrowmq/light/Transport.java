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

/** What all connections and requests of one client share: settings and threads. Thread-safe. */
final class Transport {

  private static final Logger log = LoggerFactory.getLogger(Transport.class);

  private final @Nullable SSLContext tls;
  private volatile @Nullable Signer signer;
  private final Duration timeout;
  private final ClientEvents events;
  private final ClientClock clock;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(1, daemons("timer"));

  /** At most one thread for each connection; a quiet minute ends it. */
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

  /** The same socket, or TLS over it with a server whose certificate has the address's name. */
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

  /** Signs in this way from now on. */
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
    } catch (RuntimeException | Error e) { // a missing class of a library for metrics, too
      log.warn("The application's ClientEvents failed; the client goes on", e);
    }
  }

  /** Runs a task that does not block after a pause; at once if the client is closed. */
  void later(long pauseMs, Runnable task) {
    Future<?> unused = schedule(pauseMs, task);
  }

  /** The same, unless it is cancelled. */
  Future<?> schedule(long pauseMs, Runnable task) {
    try {
      return timer.schedule(guarded(task), pauseMs, TimeUnit.MILLISECONDS);
    } catch (RejectedExecutionException closed) {
      task.run();
      return Futures.DONE;
    }
  }

  /** Runs a task that does not block again and again, until it is cancelled. */
  Future<?> every(long pauseMs, Runnable task) {
    return timer.scheduleWithFixedDelay(guarded(task), 0, pauseMs, TimeUnit.MILLISECONDS);
  }

  private static Runnable guarded(Runnable task) {
    return () -> {
      try {
        task.run();
      } catch (RuntimeException | Error e) { // the timer would end a repeated task without a word
        log.error("A task of the client failed; please report it", e);
      }
    };
  }

  /** Runs a task that may wait for a socket; none if the client is closed. */
  void write(Runnable task) {
    try {
      writers.execute(task);
    } catch (RejectedExecutionException closed) {
      log.debug("Nothing is written any more", closed);
    }
  }

  boolean isClosed() {
    return timer.isShutdown();
  }

  /** What waits for a pause to end still runs, and finds the client closed. */
  void close() {
    timer.shutdown();
    writers.shutdown();
  }
}
