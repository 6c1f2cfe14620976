package io.escrowmq.broker.filter;

/** The value of an expression for one message: a string, a number or a truth value. */
sealed interface FilterValue
    permits TruthValue, FilterExpression.Text, FilterExpression.DecimalValue {}
