package io.escrowmq.protocol.remoting.routes;

import static io.escrowmq.protocol.remoting.wire.JsonWriter.object;

import io.escrowmq.json.reader.JsonObject;
import io.escrowmq.protocol.remoting.request.RemotingRequest.QueueRef;
import io.escrowmq.protocol.remoting.request.WireEnum;
import io.escrowmq.protocol.remoting.wire.RemotingResponse;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.RequestModes;
import io.escrowmq.spi.protocol.RequestModes.Mode;
import io.escrowmq.spi.protocol.Routes;
import io.escrowmq.spi.protocol.Routes.Route;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Assigns queues to group members that use server-side rebalancing, and tells them whether to pop
 * or pull (source of the rules: Apache RocketMQ 5.x, request 400). A response without a list tells
 * the client to keep its current assignment. Blocking.
 */
public final class QueueAssignmentHandler {

  private static final String RETRY_PREFIX = "%RETRY%";
  private static final String STRATEGY_AVERAGE = "AVG";
  private static final String STRATEGY_ROUND_ROBIN = "AVG_BY_CIRCLE";
  private static final int ANY_QUEUE = -1;

  private final BrokerServices services;
  private final Routes routes;

  public QueueAssignmentHandler(BrokerServices services, Routes routes) {
    this.services = services;
    this.routes = routes;
  }

  /** Handles request 401, which sets whether a group consumes a topic by pull or by pop. */
  public RemotingResponse setMode(JsonObject mode) {
    modes()
        .set(
            new Mode(
                mode.text("consumerGroup"),
                mode.text("topic"),
                WireEnum.REQUEST_MODE.read(mode, "PULL").equals("POP"),
                mode.intOr("popShareQueueNum", 0)));
    return RemotingResponse.success();
  }

  /** Handles request 402, which lists the configured mode (pull or pop) of each group and topic. */
  public RemotingResponse listModes() {
    Map<String, Map<String, Object>> byTopic = new LinkedHashMap<>();
    for (Mode mode : modes().all()) {
      byTopic
          .computeIfAbsent(mode.topic(), _ -> new LinkedHashMap<>())
          .put(
              mode.consumerGroup(),
              object(
                  "consumerGroup", mode.consumerGroup(),
                  "mode", nameOf(mode.pops()),
                  "popShareQueueNum", mode.sharedQueues(),
                  "topic", mode.topic()));
    }
    return RemotingResponse.json(object("messageRequestModeMap", byTopic));
  }

  /** Handles request 400, which returns the queues that are assigned to one member of a group. */
  public RemotingResponse queryAssignment(JsonObject request) {
    String group = request.text("consumerGroup");
    String topic = request.text("topic");
    Optional<Mode> mode =
        topic.startsWith(RETRY_PREFIX) ? Optional.empty() : modes().find(group, topic);
    boolean pops = mode.isPresent() && mode.get().pops();
    List<QueueRef> assigned = queues(request, pops ? mode.get().sharedQueues() : 0, pops);
    if (assigned == null) {
      return RemotingResponse.json(Map.of());
    }
    Stream<Object> all =
        assigned.stream().map(queue -> object("messageQueue", queue.json(), "mode", nameOf(pops)));
    return RemotingResponse.json(object("messageQueueAssignments", all.toList()));
  }

  private @Nullable List<QueueRef> queues(JsonObject request, int shared, boolean pops) {
    String topic = request.text("topic");
    List<Route> found = routes.of(topic);
    if (found.isEmpty()) {
      return null;
    }
    List<QueueRef> all = allQueues(found, topic);
    if (WireEnum.MESSAGE_MODEL.read(request, "CLUSTERING").equals("BROADCASTING")) {
      return all;
    }
    String group = request.text("consumerGroup");
    String clientId = request.textOr("clientId", "");
    services.consuming().handover().shares(group, clientId);
    List<String> members = services.groups().assignableMembers(group);
    String strategy = request.textOr("strategyName", STRATEGY_AVERAGE);
    boolean roundRobin = strategy.equals(STRATEGY_ROUND_ROBIN);
    if (members.isEmpty() || !(roundRobin || strategy.equals(STRATEGY_AVERAGE))) {
      return null;
    }
    int memberIndex = members.indexOf(clientId);
    if (!pops) {
      return allocate(roundRobin, all, memberIndex, members.size());
    }
    return shared <= 0 || shared >= members.size() - 1
        ? anyQueuePerBroker(found, topic)
        : withNeighbours(roundRobin, all, memberIndex, members.size(), shared);
  }

  private static List<QueueRef> withNeighbours(
      boolean roundRobin, List<QueueRef> all, int memberIndex, int members, int shared) {
    if (memberIndex < 0) {
      return List.of();
    }
    if (members > all.size()) {
      return List.of(all.get(memberIndex % all.size()));
    }
    Set<QueueRef> queuesOfNeighbours = new LinkedHashSet<>();
    for (int i = 0; i <= shared; i++) {
      queuesOfNeighbours.addAll(allocate(roundRobin, all, (memberIndex + i) % members, members));
    }
    return List.copyOf(queuesOfNeighbours);
  }

  private static List<QueueRef> allQueues(List<Route> found, String topic) {
    List<QueueRef> all = new ArrayList<>();
    for (Route route : found) {
      int queues = route.topic().readable() ? route.topic().readQueues() : 0;
      for (int queue = 0; queue < queues; queue++) {
        all.add(new QueueRef(topic, route.broker().name(), queue));
      }
    }
    return all;
  }

  private static List<QueueRef> anyQueuePerBroker(List<Route> found, String topic) {
    return found.stream()
        .filter(route -> route.topic().readable())
        .map(route -> new QueueRef(topic, route.broker().name(), ANY_QUEUE))
        .toList();
  }

  /** Allocates queues in the same way as the client's AVG and AVG_BY_CIRCLE strategies. */
  private static List<QueueRef> allocate(
      boolean roundRobin, List<QueueRef> all, int memberIndex, int members) {
    if (memberIndex < 0) {
      return List.of();
    }
    if (roundRobin) {
      List<QueueRef> assigned = new ArrayList<>();
      for (int i = memberIndex; i < all.size(); i += members) {
        assigned.add(all.get(i));
      }
      return assigned;
    }
    int perMember = all.size() / members;
    int remainder = all.size() % members;
    int from = memberIndex * perMember + Math.min(memberIndex, remainder);
    return all.subList(from, from + perMember + (memberIndex < remainder ? 1 : 0));
  }

  private RequestModes modes() {
    return services.consuming().popping().modes();
  }

  private static String nameOf(boolean pops) {
    return pops ? "POP" : "PULL";
  }
}
