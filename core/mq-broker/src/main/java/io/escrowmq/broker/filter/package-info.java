/**
 * Message filtering for consumer groups, by tags or by an SQL92 expression over message properties. <p>Start at {@link io.escrowmq.broker.filter.Filters}, which compiles each expression once and shares the result. {@link Lexer} and {@link Parser} turn text into an {@link Expression} tree, and {@link Evaluation} evaluates the tree against one message.
 */
@NullMarked
package io.escrowmq.broker.filter;

import org.jspecify.annotations.NullMarked;
