package io.escrowmq.light;

import io.escrowmq.light.internal.ConsumerGroupSpec;
import io.escrowmq.light.internal.SubscriptionFilter;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** A message source that pops leased messages from all brokers of a subscription's topics. */
final class PopSource implements Subscription.Source {

  private final List<RoutePoller> topics = new ArrayList<>();
  private final List<PopFetcher> fetchers = new CopyOnWriteArrayList<>();
  private final ListenerPool listenerPool;

  PopSource(ClientContext clientContext, ListenerPool listenerPool) {
    this.listenerPool = listenerPool;
    ConsumerGroupSpec consumerGroupSpec = listenerPool.listening().consumerGroupSpec();
    for (SubscriptionFilter subscriptionFilter : consumerGroupSpec.subscriptionFilters()) {
      Map<ServerChannel, PopFetcher> ofTopic = new HashMap<>();
      Consumer<PublishedRoute> watcher =
          route -> {
            List<ServerChannel> readers = route.readableBrokers();
            readers.forEach(broker ->
                ofTopic.computeIfAbsent(
                    broker,
                    serverChannel ->
                        add(
                            new PopFetcher(
                                clientContext, subscriptionFilter, listenerPool, serverChannel))));
            ofTopic.forEach((broker, popFetcher) -> popFetcher.listed(readers.contains(broker)));
          };
      topics.add(
          new RoutePoller(
              clientContext.topicRouteCache(),
              consumerGroupSpec,
              subscriptionFilter.topic(),
              watcher));
    }
  }

  private PopFetcher add(PopFetcher popFetcher) {
    fetchers.add(popFetcher);
    return popFetcher;
  }

  @Override
  public void tick(long nowNanos) {
    if (!listenerPool.isClosing()) {
      topics.forEach(topic -> topic.tick(nowNanos));
    }
    fetchers.forEach(fetcher -> fetcher.tick(nowNanos));
  }

  @Override
  public void resume() {
    fetchers.forEach(PopFetcher::resume);
  }

  @Override
  public boolean hasStarted() {
    return topics.stream().allMatch(topic -> topic.route() != null);
  }

  @Override
  public Optional<ClientException> currentFailure() {
    return Stream.concat(
            topics.stream().map(RoutePoller::lastFailure),
            fetchers.stream().map(PopFetcher::lastFailure))
        .flatMap(Optional::stream)
        .findFirst();
  }

  @Override
  public CompletableFuture<?> leave() {
    return ClientFutures.allCompleted(fetchers.stream().map(PopFetcher::leave).toList());
  }
}
