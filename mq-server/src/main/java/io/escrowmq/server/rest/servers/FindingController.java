package io.escrowmq.server.rest.servers;

import io.escrowmq.server.overview.BrokerFindings;
import io.escrowmq.server.overview.Finding;
import io.escrowmq.server.overview.OverviewService;
import io.escrowmq.server.overview.RecoveryInspection;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.BrokerResolver;
import io.escrowmq.server.rest.MergedBy;
import io.escrowmq.server.rest.RequiresRole;
import io.escrowmq.server.rest.RestCaller;
import io.escrowmq.spi.protocol.security.Role;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Changes the state of findings about the past. */
@RestController
@RequiresRole(Role.OPERATE)
@RequestMapping("/api/v1/findings")
record FindingController(BrokerResolver brokers, OverviewService overviews, RestCaller caller) {

  /** The audit log would cut a longer note. */
  private static final int MAX_NOTE_LENGTH = 2_000;

  /**
   * An operator's statement that a finding needs no more attention.
   *
   * @param note how the finding was dealt with; required
   * @param count the count that the operator has seen. The request is refused if the count is
   *     higher by now
   */
  record AcknowledgeRequest(@Nullable String note, @Nullable Long count) {

    void requireSeen(long current) {
      if (count != null && current > count) {
        throw ApiException.conflict(
            "FINDING_CHANGED",
            "The finding's count has grown from " + count + " to " + current,
            "Examine the further occurrences, and acknowledge the finding with its current count.");
      }
    }
  }

  /**
   * Acknowledges a finding about the past on every broker that reports it. The finding stays in the
   * overview, and is not urgent until it occurs again.
   *
   * @param id the finding's id in the overview
   * @param preview true to check the request, and change nothing
   */
  @PostMapping("/{id}/acknowledge")
  @MergedBy(AcknowledgementMerge.class)
  Finding acknowledge(
      @PathVariable String id,
      @RequestParam(defaultValue = "false") boolean preview,
      @RequestBody AcknowledgeRequest request) {
    String note = request.note();
    if (note == null || note.isBlank() || note.length() > MAX_NOTE_LENGTH) {
      throw ApiException.invalid(
          "'note' is required, and may have at most " + MAX_NOTE_LENGTH + " characters",
          "Say how the finding was dealt with (command line: --note).");
    }
    BrokerFindings findings = overviews.findings(brokers.current(), brokers.brokerNameIfSeveral());
    Finding finding = findings.find(id).orElseThrow(() -> notFound(id));
    if (finding.state() == null) {
      throw notAcknowledgeable(finding);
    }
    request.requireSeen(Objects.requireNonNullElse(finding.count(), 0L));
    if (preview) {
      return finding;
    }
    caller.recordReason(note);
    return findings.acknowledge(id);
  }

  private static ApiException notFound(String id) {
    return ApiException.notFound(
        "FINDING_NOT_FOUND",
        "There is no finding with the id " + id,
        "List the findings with './mq finding list'.");
  }

  private static ApiException notAcknowledgeable(Finding finding) {
    return ApiException.conflict(
        "FINDING_NOT_ACKNOWLEDGEABLE",
        "This finding " + finding.code() + " cannot be acknowledged",
        finding.page().startsWith(RecoveryInspection.PAGE_PREFIX)
            ? "Reconcile the event, and close it with './mq recovery close'."
            : "Remove the cause, and the finding ends by itself.");
  }
}
