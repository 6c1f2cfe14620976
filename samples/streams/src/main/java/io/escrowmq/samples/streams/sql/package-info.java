/**
 * The demo of SQL jobs, whose scripts are the resources {@code fraud.sql} and {@code books.sql}.
 * Start with {@link io.escrowmq.samples.streams.sql.SqlDemo}.
 */
@NullMarked
package io.escrowmq.samples.streams.sql;

import org.jspecify.annotations.NullMarked;
