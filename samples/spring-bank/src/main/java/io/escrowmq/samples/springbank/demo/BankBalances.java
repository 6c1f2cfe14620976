package io.escrowmq.samples.springbank.demo;

import org.springframework.jdbc.core.simple.JdbcClient;

/**
 * The balances and transfer totals read from both databases.
 *
 * @param debitCents the sum of the debit bank's accounts
 * @param creditCents the sum of the credit bank's accounts
 * @param sent the number of transfers that left the debit bank
 * @param sentCents their total amount
 * @param arrived the number of transfers that arrived at the credit bank
 * @param arrivedCents their total amount
 */
record BankBalances(
    long debitCents, long creditCents, int sent, long sentCents, int arrived, long arrivedCents) {

  /** The value before the first read. */
  static final BankBalances EMPTY = new BankBalances(0, 0, 0, 0, 0, 0);

  /**
   * Reads a bank's balance and transfer totals in a single statement, so that both come from the
   * same snapshot.
   */
  private static final String BALANCE_QUERY =
      "select (select sum(cents) from account) as balance, count(*) as transfers,"
          + " coalesce(sum(cents), 0) as moved from transfer";

  private record Side(long balance, int transfers, long moved) {}

  /**
   * Reads the credit bank first, so that every transfer counted as arrived is also counted as sent.
   */
  static BankBalances read(JdbcClient debitBank, JdbcClient creditBank) {
    Side credit = creditBank.sql(BALANCE_QUERY).query(Side.class).single();
    Side debit = debitBank.sql(BALANCE_QUERY).query(Side.class).single();
    return new BankBalances(
        debit.balance(),
        credit.balance(),
        debit.transfers(),
        debit.moved(),
        credit.transfers(),
        credit.moved());
  }

  /** Returns the money that has left one bank and not yet arrived at the other. */
  long inFlightCents() {
    return sentCents - arrivedCents;
  }

  /** Returns the balances plus the money in flight. This sum is constant. */
  long totalCents() {
    return debitCents + creditCents + inFlightCents();
  }
}
