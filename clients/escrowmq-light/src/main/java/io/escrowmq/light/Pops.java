package io.escrowmq.light;

import io.escrowmq.light.internal.Group;
import io.escrowmq.light.internal.Selection;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * A message source that pops leased messages from all brokers of a subscription's topics.
 */
final class Pops implements Source {

  private final List<TopicWatch> topics = new ArrayList<>();
  private final List<Popper> poppers = new CopyOnWriteArrayList<>();
  private final Workers workers;

  Pops(Session session, Workers workers) {
    this.workers = workers;
    Group group = workers.listening().group();
    for (Selection selection : group.selections()) {
      Map<Link, Popper> ofTopic = new HashMap<>();
      Consumer<Route> watcher =
          route -> {
            List<Link> readers = route.readers();
            readers.forEach(broker ->
                ofTopic.computeIfAbsent(
                    broker, link -> add(new Popper(session, selection, workers, link))));
            ofTopic.forEach((broker, popper) -> popper.listed(readers.contains(broker)));
          };
      topics.add(new TopicWatch(session.routes(), group, selection.topic(), watcher));
    }
  }

  private Popper add(Popper popper) {
    poppers.add(popper);
    return popper;
  }

  @Override
  public void care(long nowNanos) {
    if (!workers.isClosing()) {
      topics.forEach(topic -> topic.care(nowNanos));
    }
  }

  @Override
  public void resume() {
    poppers.forEach(Popper::resume);
  }

  @Override
  public boolean hasStarted() {
    return topics.stream().allMatch(topic -> topic.route() != null);
  }

  @Override
  public Optional<ClientException> trouble() {
    return Stream.concat(
            topics.stream().map(TopicWatch::trouble), poppers.stream().map(Popper::trouble))
        .flatMap(Optional::stream)
        .findFirst();
  }

  @Override
  public CompletableFuture<?> leave() {
    return Futures.allEnded(poppers.stream().map(Popper::leave).toList());
  }
}
