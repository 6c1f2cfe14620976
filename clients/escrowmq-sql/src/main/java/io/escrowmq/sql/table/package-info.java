/**
 * The mapping between messages and the rows of a declared table: {@link
 * io.escrowmq.sql.table.MessageReader}, {@link io.escrowmq.sql.table.MessageWriter}, and the
 * inference of a declaration from messages.
 */
@NullMarked
package io.escrowmq.sql.table;

import org.jspecify.annotations.NullMarked;
