/** Messages and queues in the form of table columns. Start with {@code MessageRow}. */
@NullMarked
package io.escrowmq.database.store.rows;

import org.jspecify.annotations.NullMarked;
