package io.escrowmq.samples.springbank.demo;

import io.escrowmq.samples.demo.MoneyFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * Verifies a run from the databases alone: every transfer that left one bank has arrived at the
 * other, once and with the same amount, and the account balances agree.
 *
 * @param findings one line for each violation; empty if the money was conserved
 */
record TransferAudit(BankBalances books, List<String> findings) {

  private static final int MAX_FINDINGS = 10;

  private record Movement(String id, long cents, int times) {}

  /**
   * Reads both databases. Call it after all transfers have stopped.
   *
   * @param startCents the total before the first transfer
   */
  static TransferAudit of(JdbcClient debitBank, JdbcClient creditBank, long startCents) {
    Map<String, Movement> left = movements(debitBank);
    Map<String, Movement> came = movements(creditBank);
    List<String> findings = new ArrayList<>();
    left.forEach((id, movement) -> {
      if (!came.containsKey(id)) {
        findings.add(id + ": " + MoneyFormat.text(movement.cents()) + " left and never arrived");
      }
    });
    came.forEach((id, movement) -> {
      if (!movement.equals(left.get(id))) {
        findings.add(
            "%s: %s arrived (times: %s), %s left"
                .formatted(
                    id,
                    MoneyFormat.text(movement.cents()),
                    movement.times(),
                    left.containsKey(id) ? MoneyFormat.text(left.get(id).cents()) : "nothing"));
      }
    });
    BankBalances bankBalances = BankBalances.read(debitBank, creditBank);
    long after = bankBalances.debitCents() + bankBalances.creditCents();
    if (after != startCents) {
      findings.add(
          "there were "
              + MoneyFormat.text(startCents)
              + ", and there are "
              + MoneyFormat.text(after));
    }
    return new TransferAudit(bankBalances, List.copyOf(findings));
  }

  private static Map<String, Movement> movements(JdbcClient bank) {
    Map<String, Movement> movements = new TreeMap<>();
    bank.sql("select id, max(cents) as cents, count(*) as times from transfer group by id")
        .query(Movement.class)
        .list()
        .forEach(movement -> movements.put(movement.id(), movement));
    return movements;
  }

  boolean conserved() {
    return findings.isEmpty();
  }

  /** Returns the last part of the report: the verdict and any findings. */
  String text() {
    String verdict = row("money conserved", conserved() ? "yes" : "NO");
    if (conserved()) {
      return verdict;
    }
    int shown = Math.min(findings.size(), MAX_FINDINGS);
    return verdict
        + "%nWhat is wrong:%n  ".formatted()
        + String.join("%n  ".formatted(), findings.subList(0, shown))
        + (shown == findings.size() ? "" : "%n  and %s more".formatted(findings.size() - shown))
        + System.lineSeparator();
  }

  /** Formats a line of the report. */
  static String row(String name, Object value) {
    return "  %-28s %15s%n".formatted(name, value);
  }
}
