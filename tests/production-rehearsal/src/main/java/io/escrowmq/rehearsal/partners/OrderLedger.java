package io.escrowmq.rehearsal.partners;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** Creates the customers' orders, and compares them with the banks' rows. Thread-safe. */
final class OrderLedger {
  /** A bank's orders repeat: three payments to each other bank, a valid and an invalid saga. */
  static final int CYCLE_LENGTH = 8;

  private final Map<PartnerBank, Integer> counts = new EnumMap<>(PartnerBank.class);
  private final Map<String, CustomerOrder> orders = new LinkedHashMap<>();
  private final Set<String> accepted = new HashSet<>();

  private record OrderingKey(PartnerBank sender, String payer, PartnerBank receiver) {}

  /** Returns a bank's next order. The ids of one bank sort in the order of creation. */
  synchronized CustomerOrder next(PartnerBank bank) {
    int number = counts.merge(bank, 1, Integer::sum);
    String id = String.format(Locale.ROOT, "%s-%06d", bank.id(), number);
    long cents = 1L + number % 97;
    String payer = number % 2 == 0 ? "Anna" : "Ben";
    CustomerOrder order =
        switch (number % CYCLE_LENGTH) {
          case 1, 2, 3 -> CustomerOrder.payment(id, bank, payer, bank.next(), cents);
          case 4 -> CustomerOrder.saga(id, bank, true, cents);
          case 5, 6, 7 -> CustomerOrder.payment(id, bank, payer, bank.next().next(), cents);
          default -> CustomerOrder.saga(id, bank, false, cents);
        };
    orders.put(id, order);
    return order;
  }

  synchronized void accept(String id) {
    accepted.add(id);
  }

  /** Returns the effects that the orders accepted so far must cause. */
  synchronized Set<LedgerEntry> dueEffects() {
    return orders.values().stream()
        .filter(order -> accepted.contains(order.id()))
        .flatMap(order -> order.effects().stream())
        .collect(Collectors.toSet());
  }

  /** Returns the absent effects. An order without a response has all of its effects, or none. */
  synchronized List<LedgerEntry> missing(List<LedgerEntry> rows) {
    Set<LedgerEntry> present = Set.copyOf(rows);
    return orders.values().stream()
        .filter(order ->
            accepted.contains(order.id()) || order.effects().stream().anyMatch(present::contains))
        .flatMap(order -> order.effects().stream())
        .filter(effect -> !present.contains(effect))
        .toList();
  }

  /** Describes wrong, repeated and overtaken rows, given each bank's rows in insertion order. */
  synchronized List<String> violations(List<LedgerEntry> rows) {
    List<String> violations = new ArrayList<>();
    Set<LedgerEntry> seen = new HashSet<>();
    Map<OrderingKey, String> lastCredits = new HashMap<>();
    for (LedgerEntry row : rows) {
      CustomerOrder order = orders.get(row.orderId());
      if (order == null || !order.effects().contains(row)) {
        violations.add("no order causes " + row);
      } else if (!seen.add(row)) {
        violations.add(row + " is repeated");
      } else if (row.kind() == LedgerEntry.Kind.CREDIT) {
        LedgerEntry debit = order.effects().getFirst();
        String previous =
            lastCredits.put(new OrderingKey(debit.bank(), debit.owner(), row.bank()), order.id());
        if (previous != null && previous.compareTo(order.id()) > 0) {
          violations.add(row + " was overtaken by " + previous);
        }
      }
    }
    return violations;
  }
}
