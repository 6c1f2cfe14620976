package io.escrowmq.rehearsal.load;

import io.escrowmq.rehearsal.bank.SagaEvent;
import io.escrowmq.rehearsal.bank.StandingOrder;
import io.escrowmq.samples.demo.MoneyFormat;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Compares the rows of the services' databases. */
final class BankRecount {
  private static final List<SagaEvent> COMPLETE =
      List.of(SagaEvent.STARTED, SagaEvent.DEBITED, SagaEvent.CREDITED, SagaEvent.COMPLETED);
  private static final List<SagaEvent> UNDONE =
      List.of(SagaEvent.STARTED_INVALID, SagaEvent.DEBITED, SagaEvent.REFUNDED, SagaEvent.UNDONE);

  record TransferRow(String id, long cents) {}

  record SagaRow(String id, SagaEvent kind) {}

  private BankRecount() {}

  static Recount money(long initialCents, long cents) {
    return new Recount(
        "money",
        MoneyFormat.text(initialCents) + " before, " + MoneyFormat.text(cents) + " after",
        initialCents == cents
            ? List.of()
            : List.of("the total differs by " + (cents - initialCents) + " cents"));
  }

  static Recount transfers(List<TransferRow> debits, List<TransferRow> credits) {
    Map<TransferRow, Integer> surplus = new LinkedHashMap<>();
    debits.forEach(row -> surplus.merge(row, -1, Integer::sum));
    credits.forEach(row -> surplus.merge(row, 1, Integer::sum));
    List<String> violations = new ArrayList<>();
    surplus.forEach((row, count) -> {
      if (count != 0) {
        violations.add(
            row.id()
                + " of "
                + row.cents()
                + " cents "
                + (count < 0 ? "was not credited" : "has more credits than debits"));
      }
    });
    return new Recount(
        "transfers", debits.size() + " debited, " + credits.size() + " credited", violations);
  }

  /** Also checks each owner's order, given the credits in the order of their arrival. */
  static Recount orders(String subject, List<StandingOrder> debits, List<StandingOrder> credits) {
    Recount amounts = transfers(amounts(debits), amounts(credits));
    List<String> violations = new ArrayList<>(amounts.violations());
    Map<String, String> previousByOwner = new HashMap<>();
    for (StandingOrder credit : credits) {
      String previous = previousByOwner.put(credit.owner(), credit.id());
      if (previous != null && previous.compareTo(credit.id()) > 0) {
        violations.add(credit.id() + " was overtaken by " + previous);
      }
    }
    return new Recount(subject, amounts.totals(), violations);
  }

  private static List<TransferRow> amounts(List<StandingOrder> orders) {
    return orders.stream().map(order -> new TransferRow(order.id(), order.cents())).toList();
  }

  static Recount sagas(List<SagaRow> rows) {
    Map<String, List<SagaEvent>> sagas =
        rows.stream()
            .sorted(Comparator.comparing(SagaRow::kind))
            .collect(
                Collectors.groupingBy(
                    SagaRow::id, Collectors.mapping(SagaRow::kind, Collectors.toList())));
    List<String> violations = new ArrayList<>();
    sagas.forEach((id, events) -> {
      if (!events.equals(COMPLETE) && !events.equals(UNDONE)) {
        violations.add(id + " has the effects " + events);
      }
    });
    return new Recount(
        "sagas",
        "%s started, %s complete, %s undone"
            .formatted(
                sagas.size(),
                Collections.frequency(sagas.values(), COMPLETE),
                Collections.frequency(sagas.values(), UNDONE)),
        violations);
  }
}
