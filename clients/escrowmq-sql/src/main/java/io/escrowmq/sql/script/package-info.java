/**
 * Parses a script into settings, table definitions and queries. {@link
 * io.escrowmq.sql.script.ScriptParser} reads the statements, and passes each query to Calcite's
 * parser.
 */
@NullMarked
package io.escrowmq.sql.script;

import org.jspecify.annotations.NullMarked;
