package io.escrowmq.server.rest.servers;

import io.escrowmq.node.ClusterServer;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.server.NodeLifecycle;
import io.escrowmq.server.overview.ClusterFindings;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.springframework.stereotype.Component;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Combines the overviews of all brokers. A condition that several brokers report is one finding,
 * which names them in {@code brokers}. A missing broker is an urgent finding, which the brokers of
 * an unavailable database share.
 */
@Component
record OverviewMerge(NodeLifecycle lifecycle, BrokerResolver brokers) implements MergeFunction {

  private static final Set<String> LAG_CODES =
      Set.of(
          "CONSUMERS_ABSENT",
          "CONSUMERS_BEHIND",
          "GROUP_FAILING",
          "GROUP_BLOCKED",
          "GROUP_PAUSED",
          "DEPENDENCY_DOWN");

  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponses responses = request.gather();
    ClusterFindings merged = new ClusterFindings();
    Map<String, PlacementProblem> outages = outagesByBroker();
    outages.forEach(merged::addOutage);
    responses.missing().stream()
        .filter(it -> !outages.containsKey(it))
        .forEach(it -> merged.addMissingBroker(it, responses.of(it).text("detail")));
    Collection<JsonNode> parts = List.of();
    if (responses.missing().containsAll(request.brokers())
        && outages.keySet().containsAll(request.brokers())) {
      // No broker has checked the caller's role.
      brokers.current().authority().requireRole(Role.LOOK);
    } else {
      parts = responses.bodies(JsonNode.class).values();
      responses
          .entries("findings")
          .forEach(it -> merged.add(it.remove(BrokerResolver.BROKER).asString(), it));
    }
    List<ObjectNode> findings = merged.list();
    ObjectNode overview = JsonNodeFactory.instance.objectNode().put("well", merged.isWell());
    overview.putArray("findings").addAll(findings);
    // A group or application counts once, however many brokers report it.
    ObjectNode counts =
        overview
            .putObject("counts")
            .put("transactions", 0L)
            .put("deadLetters", 0L)
            .put("groups", subjects(findings, OverviewMerge::isLagOfGroup))
            .put("streams", subjects(findings, OverviewMerge::isOfStream));
    for (JsonNode part : parts) {
      JsonFigures.add(counts, part.path("counts"), "transactions", "deadLetters");
      JsonFigures.max(counts, part.path("counts"), "groups", "streams");
    }
    return responses.merged(overview);
  }

  private Map<String, PlacementProblem> outagesByBroker() {
    Map<String, PlacementProblem> outages = new LinkedHashMap<>();
    if (lifecycle.require() instanceof ClusterServer cluster) {
      cluster.placement().problems().stream()
          .filter(PlacementProblem::isOutage)
          .forEach(it -> it.shards().forEach(shard -> outages.put(cluster.brokerOf(shard), it)));
    }
    return outages;
  }

  private static boolean isLagOfGroup(JsonNode finding) {
    // A finding with a topic reports messages to which the group does not subscribe.
    return LAG_CODES.contains(text(finding, "code"))
        && !isOfStream(finding)
        && !finding.has("topic");
  }

  private static boolean isOfStream(JsonNode finding) {
    return Finding.isOfStream(text(finding, "page"));
  }

  private static long subjects(Collection<ObjectNode> findings, Predicate<JsonNode> counted) {
    return findings.stream().filter(counted).map(it -> text(it, "subject")).distinct().count();
  }

  private static String text(JsonNode finding, String member) {
    return finding.path(member).asString("");
  }
}
