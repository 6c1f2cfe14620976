/**
 * The paying side: debits an account in its own database, and sends a message that becomes visible
 * if and only if that database transaction commits. Start at {@link
 * io.escrowmq.samples.bank.debit.DebitService}; {@link io.escrowmq.journal.Journal} makes the
 * check-back safe.
 */
@NullMarked
package io.escrowmq.samples.bank.debit;

import org.jspecify.annotations.NullMarked;
