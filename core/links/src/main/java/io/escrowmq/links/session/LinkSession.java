package io.escrowmq.links.session;

import io.escrowmq.links.protocol.DescribeRequest;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkPosition;
import io.escrowmq.links.protocol.OpenRequest;
import io.escrowmq.links.protocol.PositionsRequest;
import io.escrowmq.links.protocol.ReadRequest;
import io.escrowmq.links.protocol.SourceDescription;
import io.escrowmq.links.protocol.StoreRequest;
import io.escrowmq.spi.storage.QueueId;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Copies messages from one source broker to one receiving broker, with one batch in flight. After
 * any failure the caller opens a new session, which takes its positions from the receiver. Not
 * thread-safe.
 */
public final class LinkSession {

  private final LinkRoute route;
  private final RepeatFilter repeats;
  private final long id;
  private final long incarnationId;
  private final Map<String, Integer> queueCounts = new HashMap<>();
  private final Set<String> refusedTopics;
  private final Map<QueueId, Long> offsets = new TreeMap<>();
  private final Set<QueueId> paused = new HashSet<>();
  private final List<String> obstacles = new ArrayList<>();
  private boolean incomplete;
  private int reads;

  private LinkSession(LinkRoute route, long id, SourceDescription source, RepeatFilter repeats) {
    this.route = route;
    this.repeats = repeats;
    this.id = id;
    this.incarnationId = source.incarnations().getLast().id();
    this.refusedTopics = source.refusals().keySet();
    source.queues().forEach(it -> queueCounts.merge(it.id().topic(), 1, Integer::sum));
    source
        .refusals()
        .forEach((topic, reason) ->
            obstacles.add(
                "Topic %s cannot be read at site %s: %s"
                    .formatted(topic, route.sourceSite(), reason)));
  }

  /** Opens a session. Calls for the same source broker and receiving site must not overlap. */
  public static LinkSession open(LinkRoute route) {
    PositionsRequest.Response known = route.receiver().positions(route.positionsRequest());
    SourceDescription source =
        route
            .source()
            .describe(
                new DescribeRequest(
                    route.topics().stream().map(TopicMapping::source).toList(),
                    known.incarnations(),
                    known.positions(),
                    route.topics().stream()
                        .filter(it -> !it.filter().isEmpty())
                        .collect(Collectors.toMap(TopicMapping::source, TopicMapping::filter))));
    TargetAssigner assigner = new TargetAssigner(route, known);
    Map<QueueId, LinkPosition.Target> targets =
        assigner.assign(source.queues().stream().map(SourceDescription.SourceQueue::id).toList());
    LinkSession session =
        new LinkSession(
            route, known.sessionId(), source, new RepeatFilter(route, targets, known.compacted()));
    route
        .receiver()
        .open(new OpenRequest(route.sourceBroker(), known.sessionId(), source, targets))
        .stream()
        .filter(it -> targets.containsKey(it.source()) && it.isVerified())
        .forEach(it -> session.offsets.put(it.source(), it.next()));
    session.obstacles.addAll(assigner.obstacles());
    session.incomplete = assigner.isIncomplete() || session.offsets.size() < targets.size();
    return session;
  }

  /** Returns the cause and remedy for each topic that this session cannot copy. */
  public List<String> obstacles() {
    return List.copyOf(obstacles);
  }

  /** Returns the topics that the source broker does not have. */
  public Set<String> missingSourceTopics() {
    return route.topics().stream()
        .map(TopicMapping::source)
        .filter(it -> !queueCounts.containsKey(it) && !refusedTopics.contains(it))
        .collect(Collectors.toSet());
  }

  /** Whether a new session might copy queues that this session does not. */
  public boolean needsRetry() {
    return incomplete || !paused.isEmpty() || !obstacles.isEmpty();
  }

  /** Excludes a queue from the rest of this session. */
  public void pause(QueueId queue) {
    paused.add(queue);
  }

  /** Acknowledges the stored batches, and reads the next one. */
  public LinkBatch read(int maxBytes, int waitMs) {
    Map<String, List<ReadRequest.Cursor>> cursors = new HashMap<>();
    offsets.forEach((queue, offset) ->
        cursors
            .computeIfAbsent(queue.topic(), _ -> new ArrayList<>())
            .add(new ReadRequest.Cursor(queue.queue(), offset, paused.contains(queue))));
    List<ReadRequest.TopicCursors> topics =
        route.topics().stream()
            .filter(it -> !refusedTopics.contains(it.source()))
            .map(it ->
                new ReadRequest.TopicCursors(
                    it.source(),
                    it.filter(),
                    queueCounts.getOrDefault(it.source(), 0),
                    cursors.getOrDefault(it.source(), List.of())))
            .toList();
    return route
        .source()
        .read(
            new ReadRequest(incarnationId, topics, maxBytes, waitMs, reads++ & Integer.MAX_VALUE));
  }

  /** Stores a batch, and returns the queues that a refused message has stopped. */
  public List<QueueId> store(LinkBatch batch) {
    // Reject queues that were not requested. A source could otherwise use the stored positions of
    // topics that the settings no longer list.
    if (!batch.parts().stream().allMatch(it -> offsets.containsKey(it.source()))) {
      throw new IllegalArgumentException("the source sent a queue that was not requested");
    }
    List<QueueId> stopped = new ArrayList<>();
    for (StoreRequest.Progress progress :
        route.receiver().store(new StoreRequest(route.sourceBroker(), id, repeats.apply(batch)))) {
      offsets.replace(progress.source(), progress.next());
      if (progress.refused()) {
        stopped.add(progress.source());
      }
    }
    paused.addAll(stopped);
    return stopped;
  }
}
