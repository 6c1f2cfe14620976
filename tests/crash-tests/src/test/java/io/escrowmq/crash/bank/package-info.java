/**
 * The bank campaign: sender and receiver services in child JVMs transfer money between two
 * databases in a real PostgreSQL. All processes are killed and paused, and an auditor continuously
 * checks the total.
 *
 * <p>Start at {@link io.escrowmq.crash.bank.BankCampaign}. The services are those of the sample
 * {@code bank-transfer}, with a fault point between any two of their statements.
 */
@NullMarked
package io.escrowmq.crash.bank;

import org.jspecify.annotations.NullMarked;
