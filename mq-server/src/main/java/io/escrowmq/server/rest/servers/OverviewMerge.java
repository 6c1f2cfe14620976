package io.escrowmq.server.rest.servers;

import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.server.overview.CountedFindingTexts;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.overview.RecoveryInspection;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.BrokerResponse;
import io.escrowmq.server.rest.BrokerResponses;
import io.escrowmq.server.rest.JsonFigures;
import io.escrowmq.server.rest.MergeFunction;
import io.escrowmq.server.rest.ScatterGather;
import java.util.Collection;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.JsonNodeFactory;
import tools.jackson.databind.node.ObjectNode;

/**
 * Combines the overviews of all brokers. A condition that several brokers report is one finding,
 * which names them in {@code brokers}. A missing broker is an urgent finding.
 */
final class OverviewMerge implements MergeFunction {

  private static final Set<String> LAG_CODES =
      Set.of(
          "GROUP_WITHOUT_MEMBER",
          "GROUP_ABANDONED",
          "GROUP_FAILING",
          "GROUP_BLOCKED",
          "GROUP_PAUSED",
          "GROUP_AWAITS_RESIZE",
          "GROUP_SLOW");

  @Override
  public BrokerResponse merge(ScatterGather request) {
    BrokerResponses responses = request.gather();
    Map<List<String>, ObjectNode> findings = new LinkedHashMap<>();
    Stream.concat(
            responses.missing().stream().map(it -> missing(it, responses.of(it))),
            responses.entries("findings").stream())
        .forEach(it -> {
          it.putArray("brokers").add(it.remove(BrokerResolver.BROKER));
          findings.merge(identityOf(it), it, OverviewMerge::add);
        });
    ObjectNode overview =
        JsonNodeFactory.instance
            .objectNode()
            .put("well", findings.values().stream().noneMatch(OverviewMerge::isUrgent));
    overview
        .putArray("findings")
        .addAll(
            findings.values().stream().sorted(Comparator.comparing(it -> !isUrgent(it))).toList());
    // A group or application counts once, however many brokers report it.
    ObjectNode counts =
        overview
            .putObject("counts")
            .put("groups", subjects(findings.values(), LAG_CODES::contains))
            .put("streams", subjects(findings.values(), it -> it.startsWith("STREAM_")));
    for (JsonNode part : responses.bodies(JsonNode.class).values()) {
      JsonFigures.add(counts, part.path("counts"), "transactions", "deadLetters");
      JsonFigures.max(counts, part.path("counts"), "groups", "streams");
    }
    return responses.merged(overview);
  }

  /** The text of a recovery event can change between the responses of two brokers. */
  private static List<String> identityOf(JsonNode finding) {
    return text(finding, "page").startsWith(RecoveryInspection.PAGE_PREFIX)
        ? List.of(text(finding, "page"))
        : List.of(
            text(finding, "code"),
            text(finding, "subject"),
            countedText(finding).isPresent() ? "" : text(finding, "text"));
  }

  private static ObjectNode missing(String broker, BrokerResponse failure) {
    Finding finding =
        new Finding(
            Finding.Code.NOT_ACCEPTING,
            Finding.Severity.ACT,
            null,
            broker,
            null,
            "Broker " + broker + " is missing from this overview: " + failure.text("detail"),
            "cluster",
            "./mq cluster status");
    return JsonRequests.MAPPER.<ObjectNode>valueToTree(finding).put(BrokerResolver.BROKER, broker);
  }

  private static ObjectNode add(ObjectNode sum, ObjectNode part) {
    sum.withArrayProperty("brokers").addAll(part.withArrayProperty("brokers"));
    if (countedText(sum).isPresent()) {
      JsonFigures.add(sum, part, "count");
      sum.put("text", countedText(sum).orElseThrow());
    } else if (text(sum, "code").equals(Finding.Code.STORE_REWOUND.name())) {
      JsonFigures.add(sum, part, "count");
    }
    Stream.of(sum, part)
        .filter(it -> it.has("since"))
        .min(JsonFigures.byTime("since"))
        .ifPresent(it -> sum.set("since", it.path("since")));
    return sum.put("command", text(sum, "command").replaceFirst(" --broker \\S+$", ""));
  }

  /** A server of a later release may report a code that this one lacks. */
  private static Optional<String> countedText(JsonNode finding) {
    return Stream.of(Finding.Code.values())
        .filter(it -> it.name().equals(text(finding, "code")))
        .findFirst()
        .flatMap(code ->
            CountedFindingTexts.of(
                code, text(finding, "subject"), finding.path("count").asLong(0)));
  }

  private static long subjects(Collection<ObjectNode> findings, Predicate<String> code) {
    return findings.stream()
        .filter(it -> code.test(text(it, "code")))
        .map(it -> text(it, "subject"))
        .distinct()
        .count();
  }

  private static boolean isUrgent(JsonNode finding) {
    return text(finding, "severity").equals(Finding.Severity.ACT.name());
  }

  private static String text(JsonNode finding, String member) {
    return finding.path(member).asString("");
  }
}
