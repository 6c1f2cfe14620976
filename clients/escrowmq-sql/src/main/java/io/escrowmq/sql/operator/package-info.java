/**
 * Translates relational trees into steps of the streams library. {@link
 * io.escrowmq.sql.operator.TranslationContext} lists the translators, one for each relational
 * operator.
 *
 * <p>A new operator is an {@code OperatorTranslator}, and a new function is a line in a {@code
 * *Functions} class. Both get an entry in {@code docs/reference/sql-reference.md}.
 */
@NullMarked
package io.escrowmq.sql.operator;

import org.jspecify.annotations.NullMarked;
