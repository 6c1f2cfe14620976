package io.escrowmq.protocol.http.shard;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.escrowmq.protocol.http.alibaba.HalfMessagePoller;
import io.escrowmq.protocol.net.InFlightRequestCounter;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.ErrorCode;
import io.escrowmq.spi.storage.Registration;
import io.escrowmq.spi.storage.TimeSource;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * One broker, with the state that HTTP keeps for the broker, whichever server a request has
 * reached. Thread-safe.
 */
public final class ShardEndpoint {

  private final BrokerServices services;
  private final InFlightRequestCounter requests;
  private final Executor blocking;
  private final PushCreditTracker credits;
  private final HalfMessagePoller halfMessages;
  private final Map<String, CountedConnection> connections = new ConcurrentHashMap<>();

  private record CountedConnection(Registration slot, HttpCaller caller) {}

  /**
   * Creates the endpoint of a broker's listener.
   *
   * @param requests the requests for which the stopping listener waits
   */
  public ShardEndpoint(
      BrokerServices services,
      TimeSource time,
      InFlightRequestCounter requests,
      Executor blocking) {
    this.services = services;
    this.requests = requests;
    this.blocking = blocking;
    this.credits = new PushCreditTracker(time);
    this.halfMessages = new HalfMessagePoller(time);
  }

  public BrokerServices services() {
    return services;
  }

  /** Returns this broker's services with the caller's permissions. */
  public BrokerServices servicesOf(HttpCaller caller) {
    return caller.caller().map(services::as).orElse(services);
  }

  PushCreditTracker credits() {
    return credits;
  }

  HalfMessagePoller halfMessages() {
    return halfMessages;
  }

  /** Runs a call of the broker's own listener on the calling thread. Throws nothing. */
  public <Q, R> CompletableFuture<R> run(
      ShardOperation<Q, R> operation, HttpCaller caller, Q request) {
    try {
      return operation.handler().run(this, caller, request).toCompletableFuture();
    } catch (RuntimeException e) {
      return CompletableFuture.failedFuture(e);
    }
  }

  /**
   * Runs a call from any server's cluster-wide listener, with the caller's permissions and quotas
   * on this broker. Never blocks, and throws nothing.
   */
  public <Q, R> CompletableFuture<R> serve(
      ShardOperation<Q, R> operation, HttpCaller from, Q request) {
    requests.began();
    CompletableFuture<R> result =
        requests.isClosed() ? stopping() : start(operation, from, request);
    if (operation.mode() == ShardOperation.Mode.WAITING) {
      requests.ended();
    } else {
      var _ = result.whenComplete((_, _) -> requests.ended());
    }
    return result;
  }

  private <Q, R> CompletableFuture<R> start(
      ShardOperation<Q, R> operation, HttpCaller from, Q request) {
    HttpCaller caller =
        new HttpCaller(
            from.remoteAddress(),
            from.clientDescription(),
            from.caller(),
            servicesOf(from),
            from.open());
    if (operation.mode() == ShardOperation.Mode.NON_BLOCKING) {
      return run(operation, caller, request);
    }
    try {
      return completedFuture(request).thenComposeAsync(it -> run(operation, caller, it), blocking);
    } catch (RejectedExecutionException _) {
      return stopping();
    }
  }

  private <R> CompletableFuture<R> stopping() {
    return CompletableFuture.failedFuture(
        new BrokerException(
            ErrorCode.NOT_SERVING,
            "broker " + services.identity().name() + " is moving to another server",
            "Retry in a moment."));
  }

  synchronized void countConnection(HttpCaller caller, boolean open) {
    String id = caller.id() + " " + caller.userName();
    CountedConnection before = connections.remove(id);
    if (open) {
      connections.put(
          id,
          new CountedConnection(
              before == null ? services.quotaLimiter().connect(caller.userName()) : before.slot(),
              caller));
    } else if (before != null) {
      before.slot().close();
    }
  }

  /**
   * Returns the credits of expired leases, and the quota of connections whose server has gone. Call
   * periodically.
   */
  public void expire() {
    credits.expireLeases();
    connections.values().stream()
        .map(CountedConnection::caller)
        .filter(it -> !it.isOpen())
        .forEach(it -> countConnection(it, false));
  }

  /** Ends the calls that wait for credits. */
  public void close() {
    credits.returnAll();
  }
}
