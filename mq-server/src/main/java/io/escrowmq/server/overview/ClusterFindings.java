package io.escrowmq.server.overview;

import io.escrowmq.http.api.JsonRequests;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.server.overview.Finding.Code;
import java.time.Instant;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Merges the findings of several brokers by id. A merged finding names its brokers in {@code
 * brokers}, has their highest severity, and is acknowledged only if all of them are. Works on JSON,
 * because a server of a later release may report codes and members that this one lacks. Not
 * thread-safe.
 */
public final class ClusterFindings {

  private static final String ACKNOWLEDGED = "acknowledged";
  private static final String COUNT = "count";
  private static final String SINCE = "since";
  private static final String TEXT = "text";

  private final Map<String, ObjectNode> byId = new LinkedHashMap<>();

  /** The ids of the findings of {@link #addOutage}. */
  private final Set<String> outages = new HashSet<>();

  /** Adds one broker's finding, and takes ownership of the object. */
  public void add(String broker, ObjectNode finding) {
    // A server of release 1.2.0 reports a stored code, and the current one as "kind".
    finding
        .put("code", StoredFindingCodes.translate(finding.path("code").asString("")))
        .remove("kind");
    if (!outages.contains(finding.path("id").asString())) {
      put(broker, finding);
    }
  }

  private void put(String broker, ObjectNode finding) {
    finding.putArray("brokers").add(broker);
    byId.merge(finding.path("id").asString(), finding, ClusterFindings::merge);
  }

  /** Adds the urgent finding that a broker has not responded. */
  public void addMissingBroker(String broker, String cause) {
    addFor(
        broker,
        FindingDraft.of(Code.STORE_FAILING, new DetailsLink("cluster", "cluster status"))
            .subject(broker)
            .text("Broker " + broker + " is missing from this overview: " + cause));
  }

  /**
   * Adds the outage of a database for one of its brokers. Call it before {@link #add}: the brokers
   * of other databases report the outage too, and the finding must not name them.
   */
  public void addOutage(String broker, PlacementProblem outage) {
    FindingDraft draft = PlacementInspection.findingOf(outage);
    outages.add(draft.idOn(broker));
    addFor(broker, draft);
  }

  private void addFor(String broker, FindingDraft draft) {
    Finding finding = draft.build(broker, Optional.empty(), _ -> Optional.empty());
    put(broker, JsonRequests.MAPPER.valueToTree(finding));
  }

  /** Returns the merged findings, urgent ones first and acknowledged ones last. */
  public List<ObjectNode> list() {
    return byId.values().stream().sorted(Comparator.comparingInt(ClusterFindings::rank)).toList();
  }

  /** Whether no finding is urgent. */
  public boolean isWell() {
    return byId.values().stream().noneMatch(ClusterFindings::isUrgent);
  }

  private static ObjectNode merge(ObjectNode first, ObjectNode next) {
    ObjectNode sum = (rank(next) < rank(first) ? next : first).deepCopy();
    sum.putArray("brokers")
        .addAll(first.withArrayProperty("brokers"))
        .addAll(next.withArrayProperty("brokers"));
    if (first.has(COUNT) || next.has(COUNT)) {
      mergeCounts(sum, first.path(COUNT).asLong(0), next.path(COUNT).asLong(0));
    }
    if (sum.has(ACKNOWLEDGED)) {
      Stream.of(first, next)
          .map(it -> it.path(ACKNOWLEDGED))
          .max(Comparator.comparing(it -> Instant.parse(it.path("at").asString())))
          .ifPresent(latest -> sum.set(ACKNOWLEDGED, latest));
    }
    Stream.of(first, next)
        .filter(it -> it.has(SINCE))
        .map(it -> it.path(SINCE).asString())
        .min(Comparator.comparing(Instant::parse))
        .ifPresent(since -> sum.put(SINCE, since));
    return sum.put("command", sum.path("command").asString().replaceFirst(" --broker \\S+$", ""));
  }

  private static void mergeCounts(ObjectNode sum, long first, long next) {
    String text = sum.path(TEXT).asString("");
    Optional<Code> summed =
        codeOf(sum)
            .filter(it ->
                it.scope() == Finding.Scope.SUMMED
                    || (it == Code.RECOVERY_EVENT && RecoveryInspection.isStoreRewind(text)));
    String subject = sum.path("subject").stringValueOpt().orElse(null);
    String topic = sum.path("topic").stringValueOpt().orElse(null);
    summed
        .flatMap(code -> CountedText.find(code, text, subject, topic, sum.path(COUNT).asLong(0)))
        .ifPresent(it -> sum.put(TEXT, it.format(subject, topic, first + next)));
    sum.put(COUNT, summed.isPresent() ? first + next : Math.max(first, next));
  }

  private static Optional<Code> codeOf(JsonNode finding) {
    String name = finding.path("code").asString("");
    return Stream.of(Code.values()).filter(it -> it.name().equals(name)).findFirst();
  }

  private static int rank(JsonNode finding) {
    if (isUrgent(finding)) {
      return 0;
    }
    return finding.has(ACKNOWLEDGED) ? 2 : 1;
  }

  private static boolean isUrgent(JsonNode finding) {
    return finding.path("severity").asString("").equals(Finding.Severity.ACT.name());
  }
}
