package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.FailureSummary;
import io.escrowmq.light.internal.InboundFrame;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.ProtocolCodes;
import io.escrowmq.light.internal.SubscriptionFilter;
import io.escrowmq.light.internal.permits.PermitBroker;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Sends a subscription's requests for permits to the first available broker by name, so that all
 * instances ask the same one. Grants every request itself if that broker has no permits.
 * Thread-safe and non-blocking.
 */
final class PermitRequests implements PermitBroker {
  private static final long FAILED_NANOS = TimeUnit.SECONDS.toNanos(5);
  private static final long UNSUPPORTED_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final ClientContext clientContext;
  private final String group;
  private final List<String> topics;
  private final String reader;
  private final Map<ServerChannel, Long> failedUntil = new ConcurrentHashMap<>();
  private final Map<ServerChannel, Long> unsupportedUntil = new ConcurrentHashMap<>();
  private volatile @Nullable ClientException lastFailure;

  PermitRequests(ClientContext clientContext, ConsumerGroupSpec spec) {
    this.clientContext = clientContext;
    this.group = spec.name();
    this.topics =
        spec.subscriptionFilters().stream()
            .map(SubscriptionFilter::topic)
            .filter(it -> !it.equals(spec.retryTopic()))
            .toList();
    this.reader = clientContext.idGenerator().next();
  }

  /** Returns the reason why the last reservation of calls has failed. */
  Optional<ClientException> lastFailure() {
    return Optional.ofNullable(lastFailure);
  }

  @Override
  public CompletableFuture<Schedule> reserve(int calls, long intervalNanos) {
    CompletableFuture<Schedule> schedule =
        send(request().with("calls", calls).with("intervalNanos", intervalNanos))
            .thenApply(response ->
                response
                    .map(it ->
                        new Schedule(
                            (int) it.number("calls"),
                            it.number("delayNanos"),
                            it.number("intervalNanos")))
                    .orElse(new Schedule(calls, 0, intervalNanos)));
    ClientFutures.whenComplete(schedule, (_, failure) -> lastFailure = failure);
    return schedule;
  }

  @Override
  public CompletableFuture<Step> reportPause(
      long pausedMs, FailureSummary reason, int probeIntervalMs) {
    return send(reason
            .addTo(request())
            .with("reader", reader)
            .with("pausedMs", pausedMs)
            .with("probeIntervalMs", probeIntervalMs))
        .thenApply(response ->
            response
                .map(it -> Step.valueOf(it.field("step")))
                .orElse(probeIntervalMs > 0 ? Step.PROBE : Step.WAIT));
  }

  @Override
  public void reportRecovery() {
    var _ = send(request().with("recovered", true));
  }

  private OutboundRequest request() {
    return new OutboundRequest(ProtocolCodes.REQUEST_PERMITS)
        .with("consumerGroup", group)
        .with("topic", String.join(",", topics));
  }

  /**
   * Sends on the timer thread, because the caller holds the subscription's lock. The result is
   * empty if the broker does not know the request.
   */
  private CompletableFuture<Optional<InboundFrame>> send(OutboundRequest request) {
    return CompletableFuture.supplyAsync(
            () -> topics.stream().map(clientContext.topicRouteCache()::of).toList(),
            task -> clientContext.schedule(0, task))
        .thenCompose(routes ->
            ClientFutures.allCompleted(routes).thenCompose(_ -> send(choose(routes), request)));
  }

  private ServerChannel choose(List<CompletableFuture<PublishedRoute>> routes) {
    List<ServerChannel> brokers =
        routes.stream()
            .filter(route -> !route.isCompletedExceptionally())
            .flatMap(route -> route.join().readableBrokers().stream())
            .toList();
    brokers.stream().filter(it -> !isReachable(it)).forEach(ServerChannel::reconnect);
    return brokers.stream()
        .min(
            Comparator.comparing((ServerChannel it) -> !isReachable(it) || applies(failedUntil, it))
                .thenComparing(ServerChannel::name))
        .orElseThrow(() ->
            new ClientException(
                ClientException.Kind.UNAVAILABLE, "no broker serves the topics " + topics));
  }

  /** A broker whose first connection is still being opened counts as reachable. */
  private static boolean isReachable(ServerChannel broker) {
    return broker.readyConnection() != null || broker.failure() == null;
  }

  private boolean applies(Map<ServerChannel, Long> until, ServerChannel broker) {
    Long endNanos = until.get(broker);
    return endNanos != null && endNanos - clientContext.clock().nanos() > 0;
  }

  private CompletableFuture<Optional<InboundFrame>> send(
      ServerChannel broker, OutboundRequest request) {
    if (applies(unsupportedUntil, broker)) {
      return CompletableFuture.completedFuture(Optional.empty());
    }
    return clientContext
        .sendWithShortTimeout(
            new RetryingRequest.FixedOperation(
                broker,
                request,
                "requesting permits for group " + group,
                Set.of(ProtocolCodes.NOT_SUPPORTED),
                () -> isReachable(broker),
                true))
        .whenComplete((response, _) -> {
          long nowNanos = clientContext.clock().nanos();
          if (response == null) {
            failedUntil.put(broker, nowNanos + FAILED_NANOS);
          } else if (response.code() == ProtocolCodes.NOT_SUPPORTED) {
            unsupportedUntil.put(broker, nowNanos + UNSUPPORTED_NANOS);
          }
        })
        .thenApply(it -> Optional.of(it).filter(_ -> it.code() == ProtocolCodes.SUCCESS));
  }
}
