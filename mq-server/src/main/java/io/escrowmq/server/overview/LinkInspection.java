package io.escrowmq.server.overview;

import io.escrowmq.codec.HashFunctions;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.links.LinkStatus;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Reports the problems of links, which replicate topics between sites. Adds at most one finding for
 * each site and kind of problem.
 */
record LinkInspection(BrokerServices broker, BrokerInspection inspection) {

  void run() {
    List<LinkStatus> sites = broker.links().admin().list();
    for (LinkStatus.ProblemKind kind : LinkStatus.ProblemKind.values()) {
      sites.stream()
          .flatMap(site ->
              site.problems().stream()
                  .filter(it -> it.kind() == kind)
                  .limit(1)
                  .map(it -> Map.entry(site, it)))
          .limit(isPast(kind) ? sites.size() : BrokerInspection.MAX_DRAFTS_PER_CODE)
          .forEach(it -> report(it.getKey(), it.getValue()));
    }
  }

  private void report(LinkStatus site, LinkStatus.Problem problem) {
    Finding.Code code =
        switch (problem.kind()) {
          case SILENT -> Finding.Code.LINK_SILENT;
          case STOPPED, SITE_TWICE -> Finding.Code.LINK_BROKEN;
          case GAP -> Finding.Code.MESSAGES_LOST;
          case SITE_RESET -> Finding.Code.LINK_SITE_RESET;
        };
    Long sinceMs =
        code == Finding.Code.LINK_SILENT && site.lastContactMs() > 0
            ? (Long) site.lastContactMs()
            : null;
    long missed = site.queues().stream().mapToLong(LinkStatus.QueueStatus::missed).sum();
    FindingDraft finding =
        FindingDraft.of(
                code, new DetailsLink("links?open=" + site.site(), "link show " + site.site()))
            .subject(site.site())
            .idPrefix("LINK_" + problem.kind())
            .count(code == Finding.Code.MESSAGES_LOST && missed > 0 ? (Long) missed : null)
            .since(sinceMs)
            .text(problem.text());
    inspection.add(
        isPast(problem.kind()) ? finding.past(occurrence(site, problem.kind())) : finding);
  }

  private static boolean isPast(LinkStatus.ProblemKind kind) {
    return kind == LinkStatus.ProblemKind.GAP || kind == LinkStatus.ProblemKind.SITE_RESET;
  }

  /** Sites report their problems to each other as texts, which have the counts and the times. */
  private static FindingOccurrence occurrence(LinkStatus site, LinkStatus.ProblemKind kind) {
    String texts =
        site.problems().stream()
            .filter(it -> it.kind() == kind)
            .map(LinkStatus.Problem::text)
            .sorted()
            .collect(Collectors.joining("\n"));
    return FindingOccurrence.marked(HexFormat.of().formatHex(HashFunctions.sha256(texts)));
  }
}
