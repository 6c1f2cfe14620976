package io.escrowmq.tx;

import io.escrowmq.spi.protocol.transactions.TransactionDesk.Proposal;
import io.escrowmq.spi.protocol.transactions.TransactionEntry.Decision;
import io.escrowmq.spi.storage.Bytes;
import io.escrowmq.tx.audit.AuditJson;
import io.escrowmq.tx.audit.AuditTrail;
import java.util.Map;

/**
 * The stored row of an operator's decision that waits for a second operator.
 *
 * @param confirmedBy the second operator; empty until the proposal is confirmed
 */
record ProposalRow(Proposal proposal, String confirmedBy) {

  private static final long CLOCK_SKEW_MS = 60_000;

  /**
   * Whether the proposal has expired. A proposal dated in the future was made before the clock was
   * set back; its age is unknown, so it counts as expired.
   */
  boolean expired(long nowMs) {
    return nowMs >= proposal.untilMs() || proposal.atMs() - nowMs > CLOCK_SKEW_MS;
  }

  Bytes encode() {
    return Bytes.utf8(
        AuditTrail.json(
            Map.of(
                "handle", proposal.handle(),
                "decision", proposal.decision(),
                "operator", proposal.operator(),
                "reason", proposal.reason(),
                "at", proposal.atMs(),
                "until", proposal.untilMs(),
                "confirmedBy", confirmedBy)));
  }

  static ProposalRow decode(Bytes value) {
    Map<String, Object> fields = AuditJson.read(value.asUtf8());
    return new ProposalRow(
        new Proposal(
            text(fields, "handle"),
            Decision.valueOf(text(fields, "decision")),
            text(fields, "operator"),
            text(fields, "reason"),
            Long.parseLong(text(fields, "at")),
            Long.parseLong(text(fields, "until"))),
        text(fields, "confirmedBy"));
  }

  private static String text(Map<String, Object> fields, String name) {
    Object value = fields.get(name);
    if (value == null) {
      throw new IllegalArgumentException("the stored proposal lacks the field " + name);
    }
    return value.toString();
  }
}
