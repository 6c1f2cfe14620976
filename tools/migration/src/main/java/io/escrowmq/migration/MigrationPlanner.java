package io.escrowmq.migration;

import io.escrowmq.broker.topics.TopicAttributes;
import io.escrowmq.migration.MigrationPlan.Queue;
import io.escrowmq.migration.SourceNames.Kind;
import io.escrowmq.migration.SourceSnapshot.BrokerSnapshot;
import io.escrowmq.migration.SourceSnapshot.Position;
import io.escrowmq.migration.placement.SourceQueue;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Computes the plan of a run from the source's snapshot and the progress of earlier runs. Sends no
 * requests itself. Single-use and not thread-safe.
 */
final class MigrationPlanner {

  private final SourceSnapshot source;
  private final SourceNames names;
  private final Filters filters;
  private final Map<SourceQueue, QueueProgress> known = new HashMap<>();
  private final Map<SourceQueue, QueueId> targets = new HashMap<>();

  /** The committed offsets by topic and group. */
  private final Map<String, Map<String, Map<SourceQueue, Long>>> committed = new HashMap<>();

  private final List<String> notes = new ArrayList<>();
  private final List<String> obstacles = new ArrayList<>();

  /** The operator's selection of topics, groups and messages. */
  record Filters(NameFilter topics, NameFilter groups, MessageScope scope) {}

  /** A topic to copy and its source queues, before the queues' offset ranges are known. */
  record Candidate(TopicConfig config, Kind kind, List<QueueMapping> mappings) {}

  /** A source queue and its target queue. */
  record QueueMapping(QueueId target, SourceQueue source, SourceBroker broker) {}

  MigrationPlanner(SourceSnapshot source, Filters filters, Iterable<QueueProgress> earlier) {
    this.source = source;
    this.names = new SourceNames(source);
    this.filters = filters;
    earlier.forEach(progress -> known.put(progress.source(), progress));
    source.brokers().forEach(this::index);
  }

  /**
   * Returns the topics to copy. The caller must fetch the minimum and maximum offsets of their
   * source queues, and pass them to {@code plan}.
   */
  List<Candidate> candidates() {
    TreeSet<String> all = new TreeSet<>();
    source.brokers().forEach(broker -> all.addAll(broker.topics().keySet()));
    List<Candidate> candidates = new ArrayList<>();
    for (String topic : all) {
      Kind kind = names.kind(topic);
      boolean chosen =
          switch (kind) {
            case Kind.Internal _ -> false;
            case Kind.Plain _ -> filters.topics().contains(topic);
            case Kind.OfGroup of -> filters.groups().contains(of.group());
            case Kind.UnknownRetry _ -> {
              notes.add(
                  "topic "
                      + topic
                      + " is left out: it belongs to no known group (it holds the retries of"
                      + " POP consumers, or of a deleted group). Let such consumers drain it"
                      + " before you switch over.");
              yield false;
            }
          };
      if (chosen) {
        candidates.add(candidate(topic, kind));
      }
    }
    return candidates;
  }

  /**
   * Maps a topic's queues on all source brokers to the queues of one target topic. The queues of
   * the first broker get the lowest numbers, then those of the next, which is the order in which
   * RocketMQ's clients list them. Queues of an earlier run keep their numbers.
   */
  private Candidate candidate(String topic, Kind kind) {
    List<BrokerSnapshot> hosts =
        source.brokers().stream().filter(it -> it.topics().containsKey(topic)).toList();
    Map<Integer, QueueMapping> mappings = new TreeMap<>();
    List<QueueMapping> added = new ArrayList<>();
    for (BrokerSnapshot broker : hosts) {
      TopicConfig config = config(broker, topic);
      for (int number = 0; number < queues(config); number++) {
        SourceQueue queue = new SourceQueue(broker.broker().name(), topic, number);
        QueueProgress progress = known.get(queue);
        if (progress == null) {
          added.add(new QueueMapping(new QueueId(topic, 0), queue, broker.broker()));
        } else {
          mappings.put(
              progress.target().queue(),
              new QueueMapping(progress.target(), queue, broker.broker()));
        }
      }
    }
    for (QueueMapping mapping : added) {
      int number = nextFree(topic, mappings);
      mappings.put(
          number, new QueueMapping(new QueueId(topic, number), mapping.source(), mapping.broker()));
    }
    mappings.values().forEach(mapping -> targets.put(mapping.source(), mapping.target()));
    int last = mappings.keySet().stream().mapToInt(Integer::intValue).max().orElse(-1);
    return new Candidate(merged(topic, hosts, last + 1), kind, List.copyOf(mappings.values()));
  }

  private int nextFree(String topic, Map<Integer, QueueMapping> mappings) {
    int free = mappings.keySet().stream().mapToInt(Integer::intValue).max().orElse(-1);
    for (QueueProgress progress : known.values()) {
      if (progress.target().topic().equals(topic)) {
        free = Math.max(free, progress.target().queue());
      }
    }
    return free + 1;
  }

  private TopicConfig merged(String topic, List<BrokerSnapshot> hosts, int queues) {
    TopicConfig first = config(hosts.getFirst(), topic);
    int read = first.readQueues();
    int write = first.writeQueues();
    for (BrokerSnapshot broker : hosts.subList(1, hosts.size())) {
      TopicConfig other = config(broker, topic);
      read = queues;
      write = queues;
      boolean same =
          other.permission() == first.permission()
              && other.ordered() == first.ordered()
              && other.attributes().equals(first.attributes());
      if (!same) {
        notes.add(
            ("topic %s is configured differently on different brokers; the configuration of"
                    + " %s is used")
                .formatted(topic, hosts.getFirst().broker().name()));
      }
    }
    if (queues(first) < queues && hosts.size() == 1) {
      // An earlier run copied more queues than the source still has. Keep those queues readable.
      read = queues;
    }
    return new TopicConfig(
        topic,
        read,
        write,
        first.permission(),
        first.systemFlag(),
        first.ordered(),
        first.attributes());
  }

  private static TopicConfig config(BrokerSnapshot broker, String topic) {
    return Objects.requireNonNull(broker.topics().get(topic), topic);
  }

  private static int queues(TopicConfig config) {
    return Math.max(config.readQueues(), config.writeQueues());
  }

  /** Computes the plan. The bounds must have been queried after the snapshot was taken. */
  MigrationPlan plan(List<Candidate> candidates, Function<SourceQueue, QueueBounds> bounds) {
    List<MigrationPlan.Topic> topics = new ArrayList<>();
    for (Candidate candidate : candidates) {
      List<Queue> queues = new ArrayList<>();
      for (QueueMapping mapping : candidate.mappings()) {
        queues.add(queue(candidate, mapping, bounds.apply(mapping.source())));
      }
      MigrationPlan.Topic topic = new MigrationPlan.Topic(candidate.config(), queues);
      check(topic);
      checkAttributes(topic.config());
      topics.add(topic);
    }
    List<GroupConfig> groups = groups(topics);
    List<MigrationPlan.Offset> offsets = offsets(groups);
    noteUnconsumed(topics);
    noteWaiting();
    return new MigrationPlan(topics, groups, offsets, List.of(), notes, obstacles);
  }

  private Queue queue(Candidate candidate, QueueMapping mapping, QueueBounds bounds) {
    QueueProgress progress = known.get(mapping.source());
    long from;
    if (progress == null) {
      from = Math.clamp(first(candidate, mapping.source(), bounds), bounds.min(), bounds.max());
    } else {
      from = progress.next();
      if (from < bounds.min() || from > bounds.max()) {
        String change =
            from < bounds.min()
                ? ": its retention removed messages in between. Migrate into a new store, and"
                    + " increase the source's retention (fileReservedTime) for the duration of"
                    + " the migration."
                : ": it was emptied or replaced by another queue. Migrate into a new store.";
        obstacles.add(
            "queue %s has offsets %s to %s now, and was copied up to %s%s"
                .formatted(mapping.source(), bounds.min(), bounds.max(), from, change));
        from = bounds.max();
      }
    }
    return new Queue(mapping.target(), mapping.source(), mapping.broker(), from, bounds.max());
  }

  private long first(Candidate candidate, SourceQueue queue, QueueBounds bounds) {
    boolean deadLetters = candidate.kind() instanceof Kind.OfGroup of && of.deadLetters();
    return switch (filters.scope()) {
      case ALL -> bounds.min();
      case NONE -> bounds.max();
      case UNCONSUMED -> deadLetters ? bounds.min() : lowestCommitted(queue).orElse(bounds.min());
    };
  }

  /**
   * Returns the lowest committed offset of any group. Empty if no group has consumed from the
   * topic, or if any group that reads the topic has never consumed from this queue.
   */
  private OptionalLong lowestCommitted(SourceQueue queue) {
    Map<String, Map<SourceQueue, Long>> groups = committed.getOrDefault(queue.topic(), Map.of());
    long lowest =
        groups.values().stream()
            .mapToLong(offsets -> offsets.getOrDefault(queue, -1L))
            .min()
            .orElse(-1);
    return lowest < 0 ? OptionalLong.empty() : OptionalLong.of(lowest);
  }

  private void index(BrokerSnapshot broker) {
    broker
        .offsets()
        .forEach((position, offset) -> {
          if (isChosenGroup(position.group())) {
            committed
                .computeIfAbsent(position.topic(), _ -> new HashMap<>())
                .computeIfAbsent(position.group(), _ -> new HashMap<>())
                .put(
                    new SourceQueue(broker.broker().name(), position.topic(), position.queue()),
                    offset);
          }
        });
  }

  private boolean isChosenGroup(String group) {
    return !SourceNames.isSystemGroup(group)
        && filters.groups().contains(group)
        && source.brokers().stream().anyMatch(broker -> broker.groups().containsKey(group));
  }

  private void check(MigrationPlan.Topic topic) {
    if (topic.messages() == 0) {
      return;
    }
    String name = topic.config().name();
    String leaveOut =
        " Or leave it out: --topics '!" + name + "' (for a retry topic, use --groups).";
    if (!topic.config().readable()) {
      obstacles.add(
          ("topic %s has %s messages to copy and is not readable. Set its permission to 6"
                  + " (read and write) at the source (mqadmin updateTopicPerm).%s")
              .formatted(name, topic.messages(), leaveOut));
    }
    String queueType = topic.config().attributes().getOrDefault("queue.type", "SimpleCQ");
    String cleanup = topic.config().attributes().getOrDefault("cleanup.policy", "DELETE");
    if (!queueType.equals("SimpleCQ") || !cleanup.equals("DELETE")) {
      obstacles.add(
          ("topic %s has queue.type=%s and cleanup.policy=%s, whose offsets have gaps and"
                  + " cannot be kept. Resend its messages with a program of your own.%s")
              .formatted(name, queueType, cleanup, leaveOut));
    }
  }

  /**
   * Adds notes about the effect of the topic's attributes on the new server, because the attributes
   * are copied unchanged.
   */
  private void checkAttributes(TopicConfig topic) {
    for (TopicAttributes.Problem problem : TopicAttributes.problems(topic)) {
      notes.add(
          "topic %s has %s=%s, which has no effect on the new server. Correct it there: %s"
              .formatted(topic.name(), problem.attribute(), problem.value(), problem.remedy()));
    }
    TopicAttributes.reserveTime(topic)
        .ifPresent(age ->
            notes.add(
                ("topic %s has reserve.time=%s: the new server deletes its messages after that"
                        + " many hours, regardless of the store's retention")
                    .formatted(topic.name(), age.toHours())));
  }

  private List<GroupConfig> groups(List<MigrationPlan.Topic> topics) {
    Map<String, GroupConfig> groups = new TreeMap<>();
    for (BrokerSnapshot broker : source.brokers()) {
      broker
          .groups()
          .forEach((name, group) -> {
            if (!isChosenGroup(name)) {
              return;
            }
            GroupConfig before = groups.putIfAbsent(name, group);
            if (before != null && !before.equals(group)) {
              notes.add(
                  ("group %s is configured differently on different brokers; the first"
                          + " broker's configuration is used")
                      .formatted(name));
            }
          });
    }
    Map<String, Integer> retryQueues = new HashMap<>();
    topics.forEach(topic -> retryQueues.put(topic.config().name(), topic.config().writeQueues()));
    return groups.values().stream()
        .map(group ->
            withRetryQueues(
                group,
                retryQueues.getOrDefault(SourceNames.RETRY + group.name(), group.retryQueues())))
        .toList();
  }

  private static GroupConfig withRetryQueues(GroupConfig group, int queues) {
    return new GroupConfig(
        group.name(),
        group.consumes(),
        group.broadcasts(),
        group.ordered(),
        group.notifies(),
        Math.max(1, queues),
        group.maxRetries(),
        group.attributes(),
        group.others(),
        group.retryPolicy());
  }

  private List<MigrationPlan.Offset> offsets(List<GroupConfig> groups) {
    List<MigrationPlan.Offset> offsets = new ArrayList<>();
    TreeSet<String> without = new TreeSet<>();
    groups.forEach(group -> without.add(group.name()));
    for (BrokerSnapshot broker : source.brokers()) {
      for (Map.Entry<Position, Long> entry : broker.offsets().entrySet()) {
        Position at = entry.getKey();
        QueueId target =
            targets.get(new SourceQueue(broker.broker().name(), at.topic(), at.queue()));
        if (isChosenGroup(at.group())) {
          without.remove(at.group());
          if (target != null && entry.getValue() >= 0) {
            offsets.add(new MigrationPlan.Offset(at.group(), target, entry.getValue()));
          }
        }
      }
    }
    if (!without.isEmpty()) {
      notes.add(
          "groups without committed offsets at the source; as at the source, their"
              + " consumers start according to their own setting (ConsumeFromWhere): "
              + String.join(", ", without));
    }
    return offsets;
  }

  private void noteUnconsumed(List<MigrationPlan.Topic> topics) {
    List<String> unconsumed =
        topics.stream()
            .filter(topic -> filters.scope() == MessageScope.UNCONSUMED && topic.messages() > 0)
            .map(topic -> topic.config().name())
            .filter(topic -> !committed.containsKey(topic))
            .filter(topic -> names.kind(topic) instanceof Kind.Plain)
            .toList();
    if (!unconsumed.isEmpty()) {
      notes.add(
          "no selected group has committed an offset in these topics, so all their messages"
              + " count as unconsumed: "
              + String.join(", ", unconsumed));
    }
  }

  private void noteWaiting() {
    SourceSnapshot.PendingCounts pendingCounts = source.waiting();
    String stay =
        " Keep the old cluster running until they are delivered; a later run copies them.";
    if (pendingCounts.delayed() + pendingCounts.timed() > 0) {
      notes.add(
          "not copied: %s messages that wait for a delay level and %s that wait for a time.%s"
              .formatted(pendingCounts.delayed(), pendingCounts.timed(), stay));
    }
    if (pendingCounts.half() > 0) {
      notes.add(
          "not copied: up to "
              + pendingCounts.half()
              + " half messages of transactions (the count includes decided ones that the"
              + " broker has not cleaned up yet). Leave their producers connected to the old"
              + " cluster until they are decided; a later run copies the committed ones.");
    }
    if (pendingCounts.givenUp() > 0) {
      notes.add(
          "not copied: "
              + pendingCounts.givenUp()
              + " half messages whose check-backs the old cluster has given up; they are in"
              + " its topic TRANS_CHECK_MAX_TIME_TOPIC. Resolve them there.");
    }
  }
}
