/**
 * Records a store's latest commits outside the database, so that the server notices if the database
 * loses commits in a restore or failover. Start with {@link
 * io.escrowmq.storage.jdbc.history.RewindDetector}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.history;

import org.jspecify.annotations.NullMarked;
