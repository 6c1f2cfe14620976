/**
 * SQL over topics, in the dialect of Apache Flink. {@link io.escrowmq.sql.Sql} compiles a script to
 * a topology of the streams library. Only this package is public API; its subpackages are internal.
 */
@NullMarked
package io.escrowmq.sql;

import org.jspecify.annotations.NullMarked;
