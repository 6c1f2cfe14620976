/**
 * Message filtering for consumer groups, by tags or by an SQL92 expression over message properties.
 *
 * <p>Start at {@link io.escrowmq.broker.filter.FilterCompiler}, which compiles each expression once
 * and shares the result. {@link FilterLexer} and {@link FilterParser} turn text into a {@link
 * FilterExpression} tree, and {@link ExpressionEvaluator} evaluates the tree against one message.
 * {@link MemberFilter} adds the filters of the group's other members.
 */
@NullMarked
package io.escrowmq.broker.filter;

import org.jspecify.annotations.NullMarked;
