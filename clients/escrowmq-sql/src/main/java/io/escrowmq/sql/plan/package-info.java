/**
 * Validates queries with Calcite and converts them to relational trees, starting at {@link
 * io.escrowmq.sql.plan.QueryPlanner}. There is no optimizer: a tree has the shape of its query, so
 * a new release of Calcite does not change the stores in which a job keeps its state.
 */
@NullMarked
package io.escrowmq.sql.plan;

import org.jspecify.annotations.NullMarked;
