package io.escrowmq.samples.springbank.demo;

import org.jspecify.annotations.Nullable;

/**
 * The data that the page shows.
 *
 * @param way how messages become part of a transaction
 * @param startCents the initial total; null until it is known
 */
record BalanceView(
    String way, @Nullable Long startCents, BankBalances books, Side debit, Side credit) {

  /** The status of one bank. */
  record Side(BankProcess.State state, int kills) {

    static Side of(BankProcess bank) {
      return new Side(bank.state(), bank.kills());
    }
  }
}
