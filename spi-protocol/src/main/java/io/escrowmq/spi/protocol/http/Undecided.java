package io.escrowmq.spi.protocol.http;

import io.escrowmq.spi.protocol.JointServices.Ended;
import io.escrowmq.spi.protocol.transactions.TransactionDesk.Verdict;

/**
 * The body of the HTTP 409 response to a commit or rollback that was not applied, because it
 * conflicts with an earlier decision or lists missing messages.
 */
public record Undecided(String code, String detail, String hint) {

  private static final String CONFLICT = "TRANSACTION_CONFLICT";

  /**
   * Returns the response body for a multi-message transaction.
   *
   * @param ended any result except a successful decision
   */
  public static Undecided of(String id, Ended ended) {
    return switch (ended) {
      case Ended.Conflict it ->
          new Undecided(
              CONFLICT,
              "Transaction %s was already decided as %s; nothing was changed"
                  .formatted(id, it.recorded()),
              "A decision is final. Compare your journal with the audit topic.");
      case Ended.OtherMessages it ->
          new Undecided(
              CONFLICT,
              ("Transaction %s was already committed with the messages %s, but this commit"
                      + " lists different messages; nothing was changed")
                  .formatted(id, it.committed()),
              "A decision is final. Repeat a commit only with the same messages. If you"
                  + " did, check the audit topic for another producer that uses this key.");
      case Ended.Incomplete it ->
          new Undecided(
              "TRANSACTION_INCOMPLETE",
              "Transaction " + id + " lacks the messages " + it.missing() + "; nothing was changed",
              "Add them and commit again, or roll back.");
      case Ended.Decided _, Ended.StillOpen _ ->
          throw new IllegalStateException("the result is not a conflict: " + ended);
    };
  }

  /** Returns the response body for a producer that polls for its open transactions. */
  public static Undecided of(String handle, Verdict.Conflict conflict) {
    return new Undecided(
        "TRANSACTION_DECIDED",
        "Transaction "
            + handle
            + " was already decided as "
            + conflict.recorded()
            + "; nothing was changed",
        "A decision is never reversed; compare your journal with the audit trail.");
  }
}
