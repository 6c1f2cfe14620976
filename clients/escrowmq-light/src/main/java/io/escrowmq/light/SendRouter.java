package io.escrowmq.light;

import io.escrowmq.light.KeyLayout.TargetQueue;
import io.escrowmq.light.SendOperation.Destination;
import io.escrowmq.light.internal.ClientClock;
import io.escrowmq.light.internal.OutboundRequest;
import io.escrowmq.light.internal.PropertyCodec;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;

/** Chooses the brokers and queues of non-transactional messages. Thread-safe. */
final class SendRouter {

  private final AtomicInteger roundRobin;

  SendRouter(ClientClock clock) {
    this.roundRobin = new AtomicInteger(clock.random().nextInt());
  }

  /** Splits the messages of a group into those of each request, and keeps their order. */
  static Collection<List<PendingSend>> byQueue(List<PendingSend> sends, PublishedRoute route) {
    if (sends.size() == 1 || sends.get(0).message().orderingKey() == null) {
      return List.of(sends);
    }
    int queues = route.layout().queueCount();
    Map<Integer, List<PendingSend>> byQueue = new HashMap<>();
    for (PendingSend send : sends) {
      String key = Objects.requireNonNull(send.message().orderingKey());
      byQueue
          .computeIfAbsent(KeyLayout.queueIndexOf(key, queues), unused -> new ArrayList<>())
          .add(send);
    }
    return byQueue.values();
  }

  /**
   * Returns the destinations to try while the response is {@code STALE_LAYOUT}. The last one is
   * that of the current layout. The others are brokers that may have stored the message before a
   * resize, preceded by the current broker, which can usually rule that out for an idempotency key.
   */
  List<Destination> destinationsOf(PendingSend send, PublishedRoute route) {
    Outgoing message = send.message();
    TargetQueue current = targetOf(message, route.layout()).orElse(null);
    if (current == null) {
      return List.of(
          new Destination(
              () -> anyOf(route.writableBrokers()),
              OutboundRequest.ANY_QUEUE,
              KeyLayout.NO_VERSION));
    }
    Map<ServerChannel, Destination> former = new LinkedHashMap<>();
    ServerChannel inDoubt = send.brokerInDoubt();
    if (inDoubt != null && !route.earlierLayouts().isEmpty()) {
      former.put(inDoubt, new Destination(() -> inDoubt, 0, KeyLayout.LOOKUP_VERSION));
    } else if (current.version() > KeyLayout.FIRST_VERSION
        && message.find(PropertyCodec.IDEMPOTENCY_KEY).isPresent()) {
      route
          .earlierLayouts()
          .forEach(layout ->
              targetOf(message, layout)
                  .ifPresent(it ->
                      former.put(
                          it.broker(),
                          new Destination(it::broker, it.queue(), -current.version()))));
    }
    former.remove(current.broker());
    List<Destination> all = new ArrayList<>(former.values());
    if (inDoubt == null && !all.isEmpty()) {
      all.add(
          0,
          new Destination(
              current::broker, current.queue(), current.version() + KeyLayout.UNCHECKED_OFFSET));
    }
    all.add(destinationOf(current));
    return all;
  }

  private static Optional<TargetQueue> targetOf(Outgoing message, KeyLayout layout) {
    return message
        .selectQueue(layout)
        .or(() ->
            message
                .find(PropertyCodec.IDEMPOTENCY_KEY)
                .map(key ->
                    new TargetQueue(
                        layout.shareOf(key).broker(),
                        OutboundRequest.ANY_QUEUE,
                        layout.version())));
  }

  private static Destination destinationOf(TargetQueue target) {
    return new Destination(target::broker, target.queue(), target.version());
  }

  private ServerChannel anyOf(List<ServerChannel> brokers) {
    return brokers.size() == 1
        ? brokers.get(0)
        : ServerChannel.choose(brokers, roundRobin.incrementAndGet());
  }
}
