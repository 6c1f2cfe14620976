/**
 * The bank that sends the money. Start at {@link io.escrowmq.samples.springbank.debit.Payments}.
 */
@NullMarked
package io.escrowmq.samples.springbank.debit;

import org.jspecify.annotations.NullMarked;
