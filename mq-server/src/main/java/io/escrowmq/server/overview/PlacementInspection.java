package io.escrowmq.server.overview;

import io.escrowmq.node.NodeHealth;
import io.escrowmq.node.placement.PlacementProblem;
import io.escrowmq.server.overview.Finding.Code;
import java.util.List;
import java.util.function.IntFunction;

/** The part of a {@link BrokerInspection} that reports problems with the location of shards. */
final class PlacementInspection {

  private static final DetailsLink STATUS = new DetailsLink("cluster", "cluster status");

  private PlacementInspection() {}

  /** Runs after the other parts, because an outage replaces the findings that it causes. */
  static void run(
      List<PlacementProblem> problems,
      IntFunction<String> brokerOf,
      NodeHealth health,
      BrokerFindings findings) {
    for (PlacementProblem outage : problems.stream().filter(PlacementProblem::isOutage).toList()) {
      findings.omit(Code::followsFromOutage);
      // Relays of all releases report their cause only as text.
      findings.omit(Code::mayFollowFromOutage, "database " + outage.subject());
      outage
          .shards()
          .forEach(it -> findings.omit(Code::mayFollowFromOutage, "broker " + brokerOf.apply(it)));
      if (outage.remedy().equals(health.remedy())) {
        findings.omit(it -> it == Code.STORE_FAILING);
      }
    }
    problems.forEach(problem -> findings.add(findingOf(problem)));
  }

  static FindingDraft findingOf(PlacementProblem problem) {
    String text = problem.text() + ". " + problem.remedy();
    FindingDraft draft =
        switch (problem.kind()) {
          case REPLICAS_MISSING -> FindingDraft.of(Code.REPLICAS_MISSING, STATUS);
          case ZONE_MAJORITY -> FindingDraft.of(Code.ZONE_MAJORITY, STATUS);
          case MOVE_STALLED ->
              FindingDraft.of(Code.MOVE_STALLED, STATUS).qualifier(problem.shards().toString());
          case DATABASE_UNAVAILABLE ->
              FindingDraft.of(Code.DATABASE_UNAVAILABLE, STATUS).urgentOnlyIf(problem.isOutage());
        };
    return draft
        .subject(problem.subject().isEmpty() ? null : problem.subject())
        .count((long) problem.shards().size())
        .text(Character.toUpperCase(text.charAt(0)) + text.substring(1));
  }
}
