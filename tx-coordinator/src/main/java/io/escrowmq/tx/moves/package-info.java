/**
 * The rows of transactions that have moved to another shard. Start at {@link
 * io.escrowmq.tx.moves.MovedTransactionRows}.
 */
@NullMarked
package io.escrowmq.tx.moves;

import org.jspecify.annotations.NullMarked;
