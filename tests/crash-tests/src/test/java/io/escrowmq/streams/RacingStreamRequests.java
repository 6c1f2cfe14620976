package io.escrowmq.streams;

import io.escrowmq.stream.coordinator.Commit;
import io.escrowmq.stream.coordinator.Open;
import io.escrowmq.stream.coordinator.ReadEvents;
import io.escrowmq.stream.coordinator.ReadState;
import io.escrowmq.stream.coordinator.StreamRequests;
import io.escrowmq.stream.coordinator.Take;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

/**
 * Wraps the requests to a broker, and often causes races that a kill or a pause causes only rarely:
 * a commit arrives twice, or just after its tasks have moved to another instance.
 */
public final class RacingStreamRequests implements StreamRequests {

  private static final int ONE_IN = 15;
  private static final int LATEST_MS = 250;

  private final StreamRequests broker;
  private volatile Take leaving;

  private RacingStreamRequests(StreamRequests broker) {
    this.broker = broker;
  }

  /** Starts an instance whose requests to all brokers pass through this wrapper. */
  public static Streams start(Streams.Builder builder, Topology topology) {
    Map<StreamRequests, StreamRequests> ways = new ConcurrentHashMap<>();
    return builder.start(
        topology, broker -> ways.computeIfAbsent(broker, RacingStreamRequests::new));
  }

  @Override
  public CompletionStage<Commit.Verdict> commit(Commit request) {
    ThreadLocalRandom random = ThreadLocalRandom.current();
    return switch (random.nextInt(ONE_IN)) {
      case 0 -> broker.commit(request).thenCompose(_ -> broker.commit(request));
      case 1 ->
          broker
              .take(leaving)
              .thenComposeAsync(
                  _ -> broker.commit(request),
                  CompletableFuture.delayedExecutor(
                      random.nextInt(LATEST_MS), TimeUnit.MILLISECONDS));
      default -> broker.commit(request);
    };
  }

  @Override
  public CompletionStage<Take.Answer> take(Take request) {
    leaving =
        new Take(
            request.application(),
            request.id(),
            request.version(),
            request.member(),
            Take.Wish.LEAVE,
            request.leaseMs(),
            List.of());
    return broker.take(request);
  }

  @Override
  public CompletionStage<Open.Answer> open(Open request) {
    return broker.open(request);
  }

  @Override
  public CompletionStage<ReadEvents.Answer> events(ReadEvents request) {
    return broker.events(request);
  }

  @Override
  public CompletionStage<ReadState.Answer> state(ReadState request) {
    return broker.state(request);
  }
}
