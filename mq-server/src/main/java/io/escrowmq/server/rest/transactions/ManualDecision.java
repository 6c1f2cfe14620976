package io.escrowmq.server.rest.transactions;

import io.escrowmq.http.api.TransactionOutcome;
import io.escrowmq.http.api.TransactionView.ProposalView;
import io.escrowmq.server.rest.ApiException;
import io.escrowmq.server.rest.NotFoundErrors;
import io.escrowmq.spi.protocol.transactions.TransactionDesk;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Verdict;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import java.time.Instant;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import org.springframework.http.HttpStatus;

/**
 * Commits, rolls back or re-arms transactions on behalf of an operator, whose name and reason go
 * into the audit record. A refused action throws {@link ApiException}.
 *
 * @param operator the operator's name
 */
public record ManualDecision(TransactionDesk desk, String operator, String reason) {

  /** Creates an action for a request that must give a reason. */
  public static ManualDecision of(TransactionDesk desk, String operator, @Nullable String reason) {
    return new ManualDecision(desk, operator, reason(reason));
  }

  /** Returns the reason, or rejects the request if the reason is missing or blank. */
  public static String reason(@Nullable String reason) {
    if (reason == null || reason.isBlank()) {
      throw new ApiException(
          HttpStatus.BAD_REQUEST,
          "REASON_NEEDED",
          "A manual action needs a reason, which becomes part of the audit record",
          "Send 'reason', for example {\"reason\":\"ticket 7: journal has no row\"}.");
    }
    return reason;
  }

  /** Parses the decision that a request names. */
  public static Decision decision(@Nullable String text) {
    return switch (text == null ? "" : text.toLowerCase(Locale.ROOT)) {
      case "commit" -> Decision.COMMIT;
      case "rollback" -> Decision.ROLLBACK;
      default ->
          throw TransactionController.invalid("'decision' must be commit or rollback, not " + text);
    };
  }

  /**
   * Commits or rolls back the transaction. If decisions need two operators (the four-eyes rule),
   * the first call only proposes the decision, and another operator's call confirms it.
   */
  public TransactionOutcome decide(String handle, Decision decision) {
    Verdict verdict = desk.decide(handle, decision, operator, reason);
    return switch (verdict) {
      case Verdict.Decided it ->
          new TransactionOutcome(it.repeated() ? "repeated" : "decided", it.decision(), null);
      case Verdict.Proposed it ->
          new TransactionOutcome("proposed", decision, ProposalView.of(it.proposal()));
      case Verdict.NotFound _ -> throw NotFoundErrors.transaction(handle);
      case Verdict.Conflict it ->
          throw ApiException.conflict(
              "TRANSACTION_DECIDED",
              "Transaction " + handle + " was decided " + it.recorded() + " before",
              "A decision is never reversed. Show its audit record with './mq tx show "
                  + handle
                  + "'.");
      case Verdict.SecondOperatorNeeded it ->
          throw ApiException.conflict(
              "SECOND_OPERATOR_NEEDED",
              it.proposal().operator()
                  + " proposed this already; a second operator must confirm it",
              "Another operator must request the same decision before "
                  + Instant.ofEpochMilli(it.proposal().untilMs())
                  + ".");
      case Verdict.OtherProposed it ->
          throw ApiException.conflict(
              "OTHER_DECISION_PROPOSED",
              it.proposal().operator() + " proposed " + it.proposal().decision() + " instead",
              "Withdraw that proposal first: './mq tx withdraw " + handle + "'.");
    };
  }

  /** Resumes check-backs for a parked transaction. */
  public TransactionOutcome rearm(String handle) {
    if (!desk.rearm(handle, operator, reason)) {
      if (desk.find(handle).isEmpty()) {
        throw NotFoundErrors.transaction(handle);
      }
      throw ApiException.conflict(
          "NOT_PARKED",
          "Transaction " + handle + " is not parked",
          "Only parked transactions can be re-armed. Show the transaction's state with"
              + " './mq tx show "
              + handle
              + "'.");
    }
    return new TransactionOutcome("rearmed", null, null);
  }
}
