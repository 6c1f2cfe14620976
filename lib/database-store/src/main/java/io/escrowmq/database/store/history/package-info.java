/**
 * Records a store's latest commits outside the database, so that the server notices if the database
 * loses commits in a restore or failover. Start with {@link
 * io.escrowmq.database.store.history.RewindDetector}.
 */
@NullMarked
package io.escrowmq.database.store.history;

import org.jspecify.annotations.NullMarked;
