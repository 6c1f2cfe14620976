package io.escrowmq.simulation.driver;

import io.escrowmq.links.ConnectorState;
import io.escrowmq.links.LinkEngine;
import io.escrowmq.links.protocol.LinkBatch;
import io.escrowmq.links.protocol.LinkEndpoint;
import io.escrowmq.links.protocol.LinkLimits;
import io.escrowmq.links.protocol.RemoteEndpoint;
import io.escrowmq.links.session.LinkRoute;
import io.escrowmq.links.session.LinkSession;
import io.escrowmq.simulation.model.BrokerModel;
import io.escrowmq.simulation.model.Draft;
import io.escrowmq.simulation.model.Invariant;
import io.escrowmq.simulation.model.LinkModel;
import io.escrowmq.simulation.model.Restriction;
import io.escrowmq.simulation.model.StoredMessage;
import io.escrowmq.simulation.model.TopicModel;
import io.escrowmq.simulation.nodes.SimulatedConnection;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.protocol.LinkServices;
import io.escrowmq.spi.protocol.links.LinkStatus;
import io.escrowmq.spi.protocol.links.LinkStatus.ProblemKind;
import io.escrowmq.spi.protocol.security.Caller;
import io.escrowmq.spi.storage.QueueId;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Runs the sessions of the edge's link in process, in place of the link's threads and sockets. */
public final class SimulatedLink {
  private static final String MISPLACED_KEYS = "outside their keys' queues";
  private static final ConnectorState CONNECTED = new Connected(true, "", List.of());

  private final Deployment deployment;
  private final Direction up;
  private final Direction down;
  private final Set<String> connectedSources = new HashSet<>();
  private final Set<String> reconfiguredTopics = new HashSet<>();

  /** For each restored source, the queues that were linked in all of its restored backups. */
  private final Map<String, Set<QueueId>> linkedAtRestore = new HashMap<>();

  /** The linked queues that were removed from their topic when a session opened after a restart. */
  private final Set<SourceQueue> absentAfterRestart = new HashSet<>();

  /** The queues in which the link was allowed to omit a message. */
  private final Set<SourceQueue> withOmissions = new HashSet<>();

  private record SourceQueue(String broker, QueueId queue) {}

  private record Connected(boolean isConnected, String error, List<String> obstacles)
      implements ConnectorState {}

  private record Direction(String from, String to, List<String> topics, LinkModel model) {
    Direction(String from, String to, List<String> topics) {
      this(from, to, topics, new LinkModel(from, topics));
    }
  }

  SimulatedLink(Deployment deployment, List<String> upTopics, List<String> downTopics) {
    this.deployment = deployment;
    this.up = new Direction(Configuration.EDGE, Configuration.CENTRE, upTopics);
    this.down = new Direction(Configuration.CENTRE, Configuration.EDGE, downTopics);
  }

  boolean createsTopic(SimulatedBroker broker, String topic) {
    return isEdge(broker)
        && down.topics().contains(topic)
        && !up.topics().contains(topic)
        && !topic.equals(Draft.PRIORITY_TOPIC);
  }

  /**
   * Records that an operator has chosen a topic's settings, which may then differ between sites.
   */
  public void onTopicChanged(String topic) {
    reconfiguredTopics.add(topic);
  }

  private boolean isRestored() {
    return !linkedAtRestore.isEmpty();
  }

  void onRestore(SimulatedBroker broker, BrokerModel replaced) {
    // A restore brings back messages that were deleted when the link passed their offsets.
    waive(
        broker,
        it ->
            !replaced.topic(it.sent().topic()).stored().contains(it)
                && it.offset() < positionIn(broker, it.queueId()));
    Set<QueueId> linked = broker.model().linkedQueues();
    linkedAtRestore.computeIfAbsent(broker.name(), _ -> new HashSet<>(linked)).retainAll(linked);
    connectedSources.clear();
  }

  /** Returns the name of the site to which a broker is linked. */
  public String peerOf(SimulatedBroker broker) {
    return from(broker).to();
  }

  /**
   * Connects, and copies the source's messages to all brokers of the other site.
   *
   * @param interrupted whether the connection breaks after one small batch
   * @return the number of copied messages
   */
  public int copy(SimulatedBroker source, boolean interrupted) {
    Direction direction = from(source);
    if (direction.topics().isEmpty()) {
      return 0;
    }
    if (connectedSources.add(source.name())) {
      // A new link starts at the oldest local message.
      waive(source, source::mayBeOnlyInArchive);
    }
    recordQueues(source);
    int copied = 0;
    for (SimulatedBroker receiver : brokersOf(direction.to())) {
      List<StoredMessage> waiting = uncopied(source);
      connectAndTransfer(route(source, receiver), interrupted);
      List<String> misplaced =
          problemsOf(receiver).stream()
              .map(LinkStatus.Problem::text)
              .filter(it -> it.contains(MISPLACED_KEYS))
              .toList();
      direction
          .topics()
          .forEach(topic ->
              receiver
                  .model()
                  .topic(topic)
                  .setCopiesMisplaced(
                      misplaced.stream()
                          .anyMatch(it -> it.startsWith("The compacted topic " + topic))));
      List<StoredMessage> copies = receiver.inspector().inspect();
      direction.model().checkCopies(waiting, copies);
      copied += copies.size();
      exchangeReports(isEdge(source) ? receiver : source);
    }
    if (!interrupted) {
      checkComplete(source);
    }
    deployment.brokers().forEach(this::checkProblems);
    return copied;
  }

  /**
   * At the centre, resumes the queues that have stopped after a restore, and gives up their waiting
   * messages.
   */
  public void resumeStoppedQueues(SimulatedBroker broker) {
    if (!isRestored() || isEdge(broker)) {
      return;
    }
    List<LinkStatus.QueueStatus> stopped =
        Stream.concat(Stream.of(broker), brokersOf(Configuration.EDGE).stream())
            .flatMap(it -> it.operator().services().links().admin().list().stream())
            .flatMap(it -> it.queues().stream())
            .filter(it -> !it.stopReason().isEmpty())
            .toList();
    if (broker.operator().services().links().admin().resume(peerOf(broker), broker.nowMs() + 1)) {
      broker.record("resumed", peerOf(broker));
      for (LinkStatus.QueueStatus queue : stopped) {
        waive(deployment.broker(queue.sourceBroker()), it -> it.queueId().equals(queue.source()));
      }
    }
  }

  /** Records that the source must copy all of its messages of a topic again. */
  public void expectReplay(SimulatedBroker source, String topic) {
    from(source).model().replay(source.model().topic(topic), modelsOf(peerOf(source)));
  }

  /** Allows the link to omit some of a source's waiting messages. */
  public void waive(SimulatedBroker source, Predicate<StoredMessage> selected) {
    for (StoredMessage message : uncopied(source).stream().filter(selected).toList()) {
      from(source).model().waive(message);
      withOmissions.add(new SourceQueue(source.name(), message.queueId()));
    }
  }

  private void recordQueues(SimulatedBroker source) {
    List<QueueId> present =
        from(source).topics().stream()
            .flatMap(it -> source.model().topic(it).queues().stream())
            .toList();
    Set<QueueId> linked = source.model().linkedQueues();
    linked.stream()
        .filter(it -> !present.contains(it) && source.node().starts() > 1)
        .forEach(it -> absentAfterRestart.add(new SourceQueue(source.name(), it)));
    linked.addAll(present);
  }

  /** A replay of a queue without a position ends the first session, and the link reconnects. */
  private static void connectAndTransfer(LinkRoute route, boolean interrupted) {
    try {
      transfer(LinkSession.open(route), interrupted);
    } catch (BrokerException e) {
      if (!e.getMessage().contains("requested a replay")) {
        throw e;
      }
      transfer(LinkSession.open(route), interrupted);
    }
  }

  private static void transfer(LinkSession session, boolean interrupted) {
    LinkBatch batch;
    do {
      batch = session.read(interrupted ? 1 : LinkLimits.MAX_BATCH_BYTES, 0);
      if (!batch.parts().isEmpty()) {
        session.store(batch);
      }
    } while (!interrupted && !batch.parts().isEmpty());
  }

  private LinkRoute route(SimulatedBroker source, SimulatedBroker receiver) {
    Direction direction = from(source);
    SortedMap<String, LinkEndpoint> receivers = new TreeMap<>();
    brokersOf(direction.to()).forEach(it -> receivers.put(it.name(), endpoint(it)));
    return new LinkRoute(
        direction.from(),
        source.name(),
        endpoint(source),
        receivers,
        receiver.name(),
        Configuration.mappings(direction.topics()));
  }

  private static LinkEndpoint endpoint(SimulatedBroker broker) {
    return isEdge(broker)
        ? LinkEngine.of(broker.node().broker()).connect(Configuration.CENTRE, CONNECTED)
        : remoteEndpoint(broker);
  }

  private static RemoteEndpoint remoteEndpoint(SimulatedBroker centre) {
    Caller edge = centre.node().caller(Configuration.EDGE);
    LinkServices services = centre.node().broker().as(edge).links();
    SimulatedConnection connection = new SimulatedConnection(Configuration.EDGE, () -> edge);
    return new RemoteEndpoint(
        (call, body, _) -> services.handle(call, Configuration.EDGE, body, connection));
  }

  private void exchangeReports(SimulatedBroker centre) {
    LinkEngine edge = LinkEngine.of(deployment.broker(Configuration.EDGE).node().broker());
    edge.onReportResponse(remoteEndpoint(centre).report(edge.reportFor(Configuration.CENTRE)));
  }

  private void checkComplete(SimulatedBroker source) {
    Direction direction = from(source);
    for (StoredMessage message : uncopied(source)) {
      Invariant.LINK.require(
          !direction.model().isRequired(message)
              || mayWait(source, message)
              || isUnverifiable(source, message),
          "%s was not copied: %s",
          message,
          problemsOf(source));
    }
    SimulatedBroker edge = deployment.broker(Configuration.EDGE);
    for (String topic : direction.topics()) {
      if (createsTopic(edge, topic)
          && !reconfiguredTopics.contains(topic)
          && isCompacted(source, topic)) {
        Invariant.COMPACTION.require(
            isCompacted(edge, topic) || !problemsOf(edge).isEmpty(),
            "the link's copy of the compacted topic %s expires",
            topic);
      }
    }
  }

  private boolean mayWait(SimulatedBroker source, StoredMessage message) {
    String topic = message.sent().topic();
    // A link refuses a target that is compacted on several brokers.
    return brokersOf(peerOf(source)).stream().filter(it -> isCompacted(it, topic)).count() > 1
        || uncopied(source).stream()
            .anyMatch(it -> it.queueId().equals(message.queueId()) && source.mayBeUnreachable(it))
        || followsUnreachableMessage(source, message)
        || brokersOf(peerOf(source)).stream()
            .anyMatch(it -> refuses(it, topic) || cannotCompareAfterRestore(it, message));
  }

  /**
   * An unacknowledged position in a queue that was absent needs the message that was copied last.
   */
  private boolean isUnverifiable(SimulatedBroker source, StoredMessage message) {
    return absentAfterRestart.contains(new SourceQueue(source.name(), message.queueId()))
        && ((source.model().topic(message.sent().topic()).hasDeletedMessages()
                && acknowledgedIn(source, message.queueId())
                    < positionIn(source, message.queueId()))
            || !source.node().isBucketReachable())
        && problemsOf(source).stream().anyMatch(it -> it.kind() == ProblemKind.STOPPED);
  }

  /** The source must also read the other site's messages, in order to leave them out. */
  private boolean followsUnreachableMessage(SimulatedBroker source, StoredMessage message) {
    return source.model().topic(message.sent().topic()).stored().stream()
        .filter(it -> it.precedes(message) && source.mayBeUnreachable(it))
        .anyMatch(it -> it.offset() >= positionIn(source, it.queueId()));
  }

  private long acknowledgedIn(SimulatedBroker source, QueueId queue) {
    return source
        .operator()
        .groups()
        .progress()
        .of(LinkServices.GROUP_PREFIX + peerOf(source))
        .getOrDefault(queue, 0L);
  }

  private long positionIn(SimulatedBroker source, QueueId queue) {

    return brokersOf(peerOf(source)).stream()
        .flatMap(it -> it.operator().services().links().admin().list().stream())
        .flatMap(it -> it.queues().stream())
        .filter(it -> it.sourceBroker().equals(source.name()) && it.source().equals(queue))
        .mapToLong(LinkStatus.QueueStatus::position)
        .max()
        .orElse(0);
  }

  private static boolean refuses(SimulatedBroker receiver, String topic) {
    return receiver.model().has(Restriction.Kind.TOPIC_READ_ONLY, topic);
  }

  /** A queue stops if the receiver cannot tell whether it has had a restored source's messages. */
  private boolean cannotCompareAfterRestore(SimulatedBroker receiver, StoredMessage message) {
    Set<QueueId> linked = linkedAtRestore.get(message.broker());
    return linked != null
        && (!linked.contains(message.queueId())
            || withOmissions.contains(new SourceQueue(message.broker(), message.queueId()))
            || receiver.model().topic(message.sent().topic()).hasDeletedMessages()
            || !receiver.node().isBucketReachable())
        && problemsOf(receiver).stream().anyMatch(it -> it.kind() == ProblemKind.STOPPED);
  }

  private void checkProblems(SimulatedBroker broker) {
    boolean deletions =
        deployment.brokers().stream()
            .flatMap(it -> it.model().topics().stream())
            .anyMatch(TopicModel::hasDeletedMessages);
    for (LinkStatus.Problem problem : problemsOf(broker)) {
      boolean justified =
          switch (problem.kind()) {
            case SITE_RESET, SITE_TWICE -> isRestored();
            case GAP ->
                isRestored()
                    || deletions
                    || problem.text().contains("is not compacted")
                    || problem.text().contains(MISPLACED_KEYS);
            case SILENT, STOPPED -> true;
          };
      Invariant.LINK.require(
          justified, "the finding " + problem.kind() + " has no cause: %s", problem.text());
    }
  }

  private static List<LinkStatus.Problem> problemsOf(SimulatedBroker broker) {
    return broker.operator().services().links().admin().list().stream()
        .flatMap(it -> it.problems().stream())
        .toList();
  }

  private List<StoredMessage> uncopied(SimulatedBroker source) {
    return from(source).model().uncopied(source.model(), modelsOf(peerOf(source)));
  }

  private List<BrokerModel> modelsOf(String site) {
    return brokersOf(site).stream().map(SimulatedBroker::model).toList();
  }

  public List<SimulatedBroker> brokersOf(String site) {
    return deployment.brokers().stream().filter(it -> it.model().site().equals(site)).toList();
  }

  private Direction from(SimulatedBroker source) {
    return isEdge(source) ? up : down;
  }

  public static boolean isEdge(SimulatedBroker broker) {
    return broker.name().equals(Configuration.EDGE);
  }

  private static boolean isCompacted(SimulatedBroker broker, String topic) {
    return broker.model().topic(topic).settings().cleanup().compacted();
  }
}
