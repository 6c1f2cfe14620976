/**
 * The demo that runs the two banks: it starts them and a server, generates payments, kills the
 * banks in turn, shows the balances, and audits the money. Start at {@link
 * io.escrowmq.samples.springbank.demo.SpringBankRun}. To learn how an application sends and
 * receives, read the packages {@code debit} and {@code credit} instead.
 */
@NullMarked
package io.escrowmq.samples.springbank.demo;

import org.jspecify.annotations.NullMarked;
