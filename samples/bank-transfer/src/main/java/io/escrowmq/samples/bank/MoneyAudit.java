package io.escrowmq.samples.bank;

import io.escrowmq.samples.demo.MoneyFormat;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.jdbi.v3.core.Jdbi;

/**
 * Verifies a run from the databases alone: every debit has exactly one credit of the same amount
 * and one journal row, every credit has a debit, and the total amount of money is unchanged.
 *
 * @param debits the number of transfers debited
 * @param moneyBeforeCents the total before the first transfer
 * @param moneyAfterCents the total at the time of the audit
 * @param findings one line for each violation; empty if there is none
 */
record MoneyAudit(int debits, long moneyBeforeCents, long moneyAfterCents, List<String> findings) {
  private static final int MAX_FINDINGS = 10;

  /** Reads both databases. */
  static MoneyAudit of(Jdbi debitSide, Jdbi creditSide, long moneyBeforeCents) {
    Map<String, Long> debits =
        queryAmounts(debitSide, "SELECT transfer_id, amount_cents FROM transfer");
    Map<String, Long> credits =
        queryAmounts(
            creditSide, "SELECT transfer_id, SUM(amount_cents) FROM receipt GROUP BY transfer_id");
    Map<String, Long> journal =
        queryAmounts(
            debitSide,
            "SELECT t.transfer_id, COUNT(*) FROM transfer t JOIN escrow_tx j ON j.tx_id = t.tx_id"
                + " WHERE j.state = 'C' GROUP BY t.transfer_id");
    List<String> findings = new ArrayList<>();
    debits.forEach((id, cents) -> {
      Long credited = credits.get(id);
      String debited = id + ": " + MoneyFormat.text(cents) + " were debited but ";
      if (credited == null) {
        findings.add(debited + "never credited");
      } else if (!credited.equals(cents)) {
        findings.add(debited + MoneyFormat.text(credited) + " credited");
      }
      long rows = journal.getOrDefault(id, 0L);
      if (rows != 1) {
        findings.add(id + ": debited, with " + rows + " journal rows instead of 1");
      }
    });
    credits.forEach((id, cents) -> {
      if (!debits.containsKey(id)) {
        findings.add(id + ": " + MoneyFormat.text(cents) + " were credited but never debited");
      }
    });
    long after = balance(debitSide) + balance(creditSide);
    if (after != moneyBeforeCents) {
      findings.add(
          "there were "
              + MoneyFormat.text(moneyBeforeCents)
              + " and now there are "
              + MoneyFormat.text(after));
    }
    return new MoneyAudit(debits.size(), moneyBeforeCents, after, List.copyOf(findings));
  }

  /** Returns the ids of the messages whose local transaction committed. */
  static Set<String> committedMessages(Jdbi debitSide) {
    return queryAmounts(debitSide, "SELECT tx_id, 1 FROM escrow_tx WHERE state = 'C'").keySet();
  }

  /** Whether the audit found no violation. */
  boolean conserved() {
    return findings.isEmpty();
  }

  /** Returns the first findings, and a line that counts the rest. */
  List<String> summary() {
    if (findings.size() <= MAX_FINDINGS) {
      return findings;
    }
    List<String> lines = new ArrayList<>(findings.subList(0, MAX_FINDINGS));
    lines.add("and " + (findings.size() - MAX_FINDINGS) + " more");
    return lines;
  }

  private static long balance(Jdbi source) {
    return queryAmounts(source, "SELECT 'all', SUM(balance_cents) FROM account")
        .getOrDefault("all", 0L);
  }

  /** Runs a query and maps its first column to its second. */
  private static Map<String, Long> queryAmounts(Jdbi source, String sql) {
    return source.withHandle(handle ->
        handle
            .select(sql)
            .reduceResultSet(
                new TreeMap<>(),
                (figures, row, context) -> {
                  figures.put(row.getString(1), row.getLong(2));
                  return figures;
                }));
  }
}
