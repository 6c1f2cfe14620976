/**
 * Scalar and aggregate functions. {@link io.escrowmq.sql.expression.ExpressionCompiler} turns
 * Calcite's expressions into lambdas, using only the functions in {@link
 * io.escrowmq.sql.expression.FunctionRegistry}. No code is generated.
 */
@NullMarked
package io.escrowmq.sql.expression;

import org.jspecify.annotations.NullMarked;
