package io.escrowmq.links.session;

import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.PositionsRequest;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Chooses the target queues of one receiving broker. A source queue gets a target only after every
 * broker of the receiving site has confirmed that it is not already copying that queue. The caller
 * must not open two sessions of one source broker concurrently.
 */
final class TargetAssigner {

  private final LinkRoute route;
  private final PositionsRequest.Response own;
  private final SortedMap<String, PositionsRequest.Response> responses = new TreeMap<>();
  private final Set<QueueId> assignedElsewhere = new HashSet<>();
  private final Set<String> obstacles = new TreeSet<>();
  private boolean incomplete;

  TargetAssigner(LinkRoute route, PositionsRequest.Response own) {
    this.route = route;
    this.own = own;
  }

  /** Returns the cause and remedy for each target topic that cannot receive messages. */
  Set<String> obstacles() {
    return obstacles;
  }

  /** Whether a queue may still be without a target, so that a later session must try again. */
  boolean isIncomplete() {
    return incomplete;
  }

  Map<QueueId, LinkPosition.Target> assign(List<QueueId> queues) {
    Map<QueueId, QueueId> known =
        own.positions().stream()
            .collect(Collectors.toMap(LinkPosition::source, it -> it.target().queue()));
    boolean mayAssign = !known.keySet().containsAll(queues) && queryAllBrokers();
    Map<QueueId, LinkPosition.Target> targets = new TreeMap<>();
    for (TopicMapping topic : route.topics()) {
      for (QueueId queue :
          queues.stream().filter(it -> it.topic().equals(topic.source())).toList()) {
        QueueId old = known.get(queue);
        Optional<QueueId> target = Optional.empty();
        if (old != null) {
          target = Optional.of(keep(queue, old, topic.target()));
        } else if (mayAssign && !assignedElsewhere.contains(queue)) {
          target = choose(queue, topic.target());
        }
        target.ifPresent(it -> targets.put(queue, new LinkPosition.Target(it, topic.tagPrefix())));
      }
    }
    return targets;
  }

  private boolean queryAllBrokers() {
    try {
      route
          .receivers()
          .forEach((broker, endpoint) ->
              responses.put(
                  broker,
                  broker.equals(route.receiverBroker())
                      ? own
                      : endpoint.positions(route.positionsRequest())));
    } catch (BrokerException _) {
      // The failure is not reported here, because the route to the unavailable broker reports it.
      // Queues that already have a position are still copied.
      incomplete = true;
      return false;
    }
    responses
        .values()
        .forEach(
            it -> it.positions().forEach(position -> assignedElsewhere.add(position.source())));
    return true;
  }

  /**
   * Returns the target for a source queue that already has a position on this broker. A position
   * never moves to another broker, even if its target topic or queue is gone.
   */
  private QueueId keep(QueueId source, QueueId old, String topic) {
    long queues = own.writeQueues().getOrDefault(topic, 0L);
    return old.topic().equals(topic) && (queues == 0 || old.queue() < queues)
        ? old
        : new QueueId(topic, (int) slot(source, Math.max(1, queues)));
  }

  private Optional<QueueId> choose(QueueId source, String topic) {
    long total = writeQueues(responses, topic);
    if (total == 0) {
      obstacles.add(
          "The target topic %1$s does not exist. Create it at the receiver with './mq topic create %1$s'."
              .formatted(topic));
    }
    if (isCompactedOnSeveralBrokers(topic)) {
      obstacles.add(
          ("The target topic %1$s is compacted and on several brokers, but a link cannot send each key to its broker."
                  + " Create the topic on one broker of the receiver, with './mq topic create %1$s --compact --broker NAME'.")
              .formatted(topic));
      return Optional.empty();
    }
    long queue =
        slot(source, Math.max(1, total))
            - writeQueues(responses.headMap(route.receiverBroker()), topic);
    boolean here = queue >= 0 && queue < own.writeQueues().getOrDefault(topic, 0L);
    incomplete |= !here;
    return here ? Optional.of(new QueueId(topic, (int) queue)) : Optional.empty();
  }

  private boolean isCompactedOnSeveralBrokers(String topic) {
    return responses.values().stream().filter(it -> it.compacted().contains(topic)).count() > 1;
  }

  private static long writeQueues(Map<String, PositionsRequest.Response> brokers, String topic) {
    return brokers.values().stream()
        .mapToLong(it -> it.writeQueues().getOrDefault(topic, 0L))
        .sum();
  }

  private long slot(QueueId source, long slots) {
    return Math.floorMod(
        (long) (route.sourceBroker() + "@" + route.sourceSite()).hashCode() + source.queue(),
        slots);
  }
}
