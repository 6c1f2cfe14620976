/**
 * The processors that compute OVER aggregates, LAG and rankings for the rows of one partition. They
 * know nothing of queries; start with {@code RowsFrameProcessor}. Their state is specified in
 * {@code docs/internals/formats/sql.md}.
 */
@NullMarked
package io.escrowmq.sql.over;

import org.jspecify.annotations.NullMarked;
