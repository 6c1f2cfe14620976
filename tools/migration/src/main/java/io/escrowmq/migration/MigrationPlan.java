package io.escrowmq.migration;

import io.escrowmq.migration.placement.SourceQueue;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueId;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The plan of a run.
 *
 * @param topics sorted by name
 * @param groups sorted by name
 * @param offsets the consumer offsets in the target's queues
 * @param popModes at most one for each group and topic
 * @param notes information for the operator, one sentence each
 * @param obstacles the problems that prevent the copy, one sentence each with a remedy
 */
record MigrationPlan(
    List<Topic> topics,
    List<GroupConfig> groups,
    List<Offset> offsets,
    List<BrokerInspector.PopMode> popModes,
    List<String> notes,
    List<String> obstacles) {

  MigrationPlan {
    topics = List.copyOf(topics);
    groups = List.copyOf(groups);
    offsets = List.copyOf(offsets);
    popModes = List.copyOf(popModes);
    notes = List.copyOf(notes);
    obstacles = List.copyOf(obstacles);
  }

  /** A topic's configuration in the target, and its queues in numeric order. */
  record Topic(TopicConfig config, List<Queue> queues) {

    long messages() {
      return queues.stream().mapToLong(Queue::messages).sum();
    }
  }

  /**
   * The range to copy of one queue.
   *
   * @param broker the broker of the source queue
   * @param from the first offset to copy
   * @param end the offset after the last one to copy, at which the target's queue will end
   */
  record Queue(QueueId target, SourceQueue source, SourceBroker broker, long from, long end) {

    long messages() {
      return end - from;
    }
  }

  /** A group's next offset to consume. */
  record Offset(String group, QueueId queue, long offset) {}

  /** Returns this plan with the modes that belong to its groups and topics. The first one wins. */
  MigrationPlan withPopModes(List<BrokerInspector.PopMode> all) {
    Set<String> groupNames = groups.stream().map(GroupConfig::name).collect(Collectors.toSet());
    Set<String> topicNames =
        topics.stream().map(it -> it.config().name()).collect(Collectors.toSet());
    Map<List<String>, BrokerInspector.PopMode> chosen = new LinkedHashMap<>();
    all.stream()
        .filter(it -> groupNames.contains(it.group()) && topicNames.contains(it.topic()))
        .forEach(it -> chosen.putIfAbsent(List.of(it.group(), it.topic()), it));
    return new MigrationPlan(
        topics, groups, offsets, List.copyOf(chosen.values()), notes, obstacles);
  }

  MigrationPlan withNote(String note) {
    List<String> all = Stream.concat(notes.stream(), Stream.of(note)).toList();
    return new MigrationPlan(topics, groups, offsets, popModes, all, obstacles);
  }

  List<Queue> queues() {
    return topics.stream().flatMap(topic -> topic.queues().stream()).toList();
  }

  /** Returns the number of messages to copy. */
  long messages() {
    return topics.stream().mapToLong(Topic::messages).sum();
  }
}
