package io.escrowmq.database.store.rows;

import io.escrowmq.spi.storage.MovedRows;

/**
 * Rows of an intake table that are deleted in the same transaction that stores their messages.
 *
 * @param table the qualified name of the table
 * @param rows the ids of committed rows, and their newest enqueue time. The ids alone are not
 *     enough: after a failover, the writer may retry the batch on a promoted standby that has
 *     assigned the same ids to newer rows
 */
public record IntakeRowsToDelete(String table, MovedRows rows) {}
