/**
 * Counts the undecided transactions of each producer group. Start at {@link
 * io.escrowmq.tx.counts.UndecidedCounter}.
 */
@NullMarked
package io.escrowmq.tx.counts;

import org.jspecify.annotations.NullMarked;
