/**
 * For producers with a database: records the outcome of a local transaction as a row of a table.
 */
@NullMarked
package io.escrowmq.journal;

import org.jspecify.annotations.NullMarked;
