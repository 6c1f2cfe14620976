/**
 * The bulk statements that send rows to the database, and the reading of messages from result sets.
 * Start at {@code BulkStatement}.
 */
@NullMarked
package io.escrowmq.storage.jdbc.rows;

import org.jspecify.annotations.NullMarked;
