/**
 * Transaction administration: open transactions, the history of decisions, and manual decisions.
 *
 * <p>Start at {@link io.escrowmq.spi.protocol.transactions.TransactionDesk}.
 */
@NullMarked
package io.escrowmq.spi.protocol.transactions;

import org.jspecify.annotations.NullMarked;
