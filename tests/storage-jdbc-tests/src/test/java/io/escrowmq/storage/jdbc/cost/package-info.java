/**
 * Checks that the cost of each SQL statement follows its work, and not the size or age of a table.
 * Start at {@code StatementCostContract}; a {@code Workload} runs the statements of one component.
 */
package io.escrowmq.storage.jdbc.cost;
