package io.escrowmq.rehearsal.partners;

import io.escrowmq.rehearsal.partners.LedgerEntry.Kind;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A payment or a saga.
 *
 * @param request the JSON object for the bank's standard input
 * @param effects the rows that the committed order must cause, beginning with the withdrawal
 */
record CustomerOrder(String id, Map<String, Object> request, List<LedgerEntry> effects) {
  static CustomerOrder payment(
      String id, PartnerBank sender, String payer, PartnerBank receiver, long cents) {
    String topic = receiver.transferTopic();
    return new CustomerOrder(
        id,
        Map.of("id", id, "from", payer, "to", "Clara", "cents", cents, "topic", topic),
        List.of(
            new LedgerEntry(sender, id, Kind.DEBIT, payer, -cents),
            new LedgerEntry(receiver, id, Kind.CREDIT, "Clara", cents)));
  }

  /** Pays both other banks. The last bank refuses an invalid saga, so two steps are undone. */
  static CustomerOrder saga(String id, PartnerBank starter, boolean valid, long cents) {
    LedgerEntry first = new LedgerEntry(starter, id, Kind.DO, "David", -2 * cents);
    LedgerEntry second = new LedgerEntry(starter.next(), id, Kind.DO, "David", cents);
    LedgerEntry last =
        new LedgerEntry(starter.next().next(), id, Kind.DO, valid ? "David" : "Nobody", cents);
    LedgerEntry outcome = LedgerEntry.outcome(starter, id, valid);
    return new CustomerOrder(
        id,
        Map.of("id", id, "steps", Stream.of(first, second, last).map(CustomerOrder::step).toList()),
        valid
            ? List.of(first, second, last, outcome)
            : List.of(first, second, second.undo(), first.undo(), outcome));
  }

  private static Map<String, Object> step(LedgerEntry effect) {
    return Map.of(
        "name",
        effect.bank().step(),
        "command",
        Map.of("id", effect.orderId(), "owner", effect.owner(), "cents", effect.cents()));
  }
}
