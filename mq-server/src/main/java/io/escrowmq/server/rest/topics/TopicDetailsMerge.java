package io.escrowmq.server.rest.topics;

import io.escrowmq.server.overview.GroupLags;
import io.escrowmq.server.overview.GroupLags.Cause;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.Comparator;
import java.util.Map;
import java.util.TreeMap;
import tools.jackson.databind.node.ObjectNode;

/** Lists a topic's queues on all brokers, and adds up its figures and those of its groups. */
final class TopicDetailsMerge implements MergeFunction {
  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponses responses = request.gather();
    // A broker that the topic has left keeps only read queues, so its settings are not typical.
    ObjectNode details =
        responses.bodies(ObjectNode.class).values().stream()
            .sorted(Comparator.comparing(it -> it.at("/topic/writeQueues").asInt() == 0))
            .reduce((sum, part) -> {
              JsonFigures.add(sum, part, "messages", "inPerSecond", "sizeBytes");
              return sum;
            })
            .orElseThrow();
    details.putArray("queues").addAll(responses.entries("queues"));
    Map<String, ObjectNode> readers = new TreeMap<>();
    responses
        .entries("readers")
        .forEach(it ->
            readers.merge(
                it.path("group").asString(),
                it.without(BrokerResolver.BROKER),
                TopicDetailsMerge::addReader));
    details
        .putArray("readers")
        .addAll(
            readers.values().stream()
                .sorted(Comparator.comparingLong(it -> -it.path("lag").asLong(0)))
                .limit(TopicConsumerView.MAX_GROUPS)
                .toList());
    return responses.merged(details);
  }

  private static ObjectNode addReader(ObjectNode sum, ObjectNode part) {
    JsonFigures.add(sum, part, "lag", "outPerSecond");
    JsonFigures.max(sum, part, "members", "lagMs");
    return sum.put(
        "cause",
        GroupLags.moreUrgent(
                Cause.valueOf(sum.path("cause").asString()),
                Cause.valueOf(part.path("cause").asString()))
            .name());
  }
}
