/**
 * Translates relational trees into steps of the streams library. {@link
 * io.escrowmq.sql.operator.TranslationContext} lists the translators, one for each relational
 * operator.
 */
@NullMarked
package io.escrowmq.sql.operator;

import org.jspecify.annotations.NullMarked;
