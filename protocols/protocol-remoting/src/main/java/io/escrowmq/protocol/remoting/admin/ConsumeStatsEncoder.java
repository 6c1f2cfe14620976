package io.escrowmq.protocol.remoting.admin;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.protocol.remoting.request.QueueIdConverter;
import io.escrowmq.protocol.remoting.routes.TopicRouteHandler;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.Flow.Kind;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.GroupDirectory;
import io.escrowmq.spi.protocol.GroupProgress.Backlog;
import io.escrowmq.spi.protocol.GroupProgress.Place;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Converts the offsets and lag of consumer groups to the JSON that admin tools expect. */
public final class ConsumeStatsEncoder {
  private final BrokerServices services;

  ConsumeStatsEncoder(BrokerServices services) {
    this.services = services;
  }

  /** Returns the response body for request 208, covering every queue of the given topics. */
  Object of(String group, Set<String> topics) {
    return json(group, topics, services.operations().groups().progress().backlogOf(group));
  }

  /** Returns the response body for request 317: the offsets and lag of every group. */
  Object all(GroupDirectory groups, boolean onlyOrdered) {
    List<Backlog> total = new ArrayList<>();
    Map<String, Map<QueueId, Backlog>> queues = groups.progress().backlogs();
    List<Object> all = new ArrayList<>();
    for (GroupConfig group : groups.list()) {
      if (onlyOrdered && !group.ordered()) {
        continue;
      }
      Map<QueueId, Backlog> own = queues.getOrDefault(group.name(), Map.of());
      total.addAll(own.values());
      List<Object> byTopic =
          own.keySet().stream()
              .map(QueueId::topic)
              .distinct()
              .map(topic -> json(group.name(), Set.of(topic), own))
              .toList();
      all.add(Map.of(group.name(), byTopic));
    }
    return object(
        "brokerAddr",
        TopicRouteHandler.address(services.identity().address()),
        "consumeStatsList",
        all,
        "totalDiff",
        total.stream().mapToLong(Backlog::lag).sum(),
        "totalInflightDiff",
        total.stream().mapToLong(Backlog::inFlight).sum());
  }

  /** Returns the response body for request 43: offsets by {@code topic@group} and queue. */
  Object allOffsets(GroupDirectory groups) {
    Map<String, Map<String, Long>> table = new LinkedHashMap<>();
    Map<String, Map<QueueId, Long>> offsets = groups.progress().all();
    for (GroupConfig group : groups.list()) {
      new TreeMap<>(offsets.getOrDefault(group.name(), Map.of()))
          .forEach((queue, offset) ->
              table
                  .computeIfAbsent(queue.topic() + "@" + group.name(), _ -> new LinkedHashMap<>())
                  .put(Integer.toString(queue.queue()), offset));
    }
    return object("offsetTable", table);
  }

  /** Returns the topics that have an offset for at least one queue. */
  public static Set<String> topics(Map<QueueId, Long> offsets) {
    return offsets.keySet().stream()
        .map(QueueId::topic)
        .collect(Collectors.toCollection(LinkedHashSet::new));
  }

  /**
   * Returns the group's position in every queue of the given topics. If the group has committed no
   * offset for a queue, the whole queue counts as lag. Deleted topics and removed queues are
   * omitted.
   */
  private Map<QueueId, Place> positions(String group, Set<String> topics) {
    return services.operations().groups().progress().places(group, topics);
  }

  private Object json(String group, Set<String> topics, Map<QueueId, Backlog> queues) {
    double perSecond =
        topics.stream()
            .mapToDouble(topic -> StatsAdminHandler.perSecond(services, Kind.PULLED, topic, group))
            .sum();
    Map<Object, Object> table = new LinkedHashMap<>();
    positions(group, topics)
        .forEach((queue, place) ->
            table.put(
                QueueIdConverter.json(services, queue),
                object(
                    "brokerOffset", place.maxOffset(),
                    "consumerOffset", place.offset(),
                    "lastTimestamp", place.consumedUntilMs(),
                    "pullOffset",
                        Math.min(
                            place.offset() + place.behind(),
                            place.offset()
                                + queues.getOrDefault(queue, new Backlog(0, 0)).inFlight()))));
    return object("consumeTps", perSecond, "offsetTable", table);
  }
}
