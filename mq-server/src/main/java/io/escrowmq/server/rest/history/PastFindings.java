package io.escrowmq.server.rest.history;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.escrowmq.broker.history.FindingEpisode;
import io.escrowmq.broker.history.ObservedFinding;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.overview.StoredFindingCodes;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The findings of a time range, newest first.
 *
 * @param missingBrokers the brokers that did not respond, and whose findings are missing
 */
record PastFindings(List<PastFinding> findings, List<String> missingBrokers) {

  static PastFindings of(Stream<PastFinding> findings, List<String> missingBrokers) {
    return new PastFindings(
        findings.sorted(Comparator.comparing(PastFinding::firstSeen).reversed()).toList(),
        missingBrokers);
  }

  /**
   * A period in which the overview of a broker had a finding.
   *
   * @param code the code, as in the overview
   * @param count the highest count; 0 if the finding has no count
   * @param text a description; only for a finding without a subject
   * @param page the console page with the current details
   * @param active whether the latest inspection reported the finding
   */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record PastFinding(
      String code,
      Finding.Severity severity,
      @Nullable String subject,
      long count,
      @Nullable String text,
      String page,
      Instant firstSeen,
      Instant lastSeen,
      boolean active,
      String broker) {

    PastFinding {
      code = StoredFindingCodes.translate(code);
    }

    static PastFinding of(FindingEpisode episode, String broker) {
      ObservedFinding finding = episode.finding();
      return new PastFinding(
          finding.code(),
          finding.urgent() ? Finding.Severity.ACT : Finding.Severity.LOOK,
          finding.subject().isEmpty() ? null : finding.subject(),
          finding.count(),
          finding.text().isEmpty() ? null : finding.text(),
          finding.page(),
          Instant.ofEpochMilli(episode.firstSeenMs()),
          Instant.ofEpochMilli(episode.lastSeenMs()),
          episode.active(),
          broker);
    }
  }
}
