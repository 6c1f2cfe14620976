/**
 * Reads of log data that is not in the page cache. Start at {@link ColdReadLoader}, which loads the
 * data on its own threads before a reader touches it; {@link ColdReadBudget} limits the rate while
 * producers are sending.
 */
@NullMarked
package io.escrowmq.storage.commitlog.coldread;

import org.jspecify.annotations.NullMarked;
