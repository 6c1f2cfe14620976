/**
 * SQL types and their values at run time. {@link io.escrowmq.sql.row.ValueKind} lists the Java
 * class of each type; {@link io.escrowmq.sql.row.Row} holds the values, which are read and written
 * as JSON and stored in a binary format.
 */
@NullMarked
package io.escrowmq.sql.row;

import org.jspecify.annotations.NullMarked;
