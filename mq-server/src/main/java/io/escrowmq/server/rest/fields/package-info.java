/**
 * Conditions on the fields of JSON and XML bodies, for operators' searches. Start at {@link
 * io.escrowmq.server.rest.fields.BodyFilter}. The syntax and the numbers are those of consumers'
 * SQL92 filters. Their evaluator is not used, because it knows no paths or arrays, and reproduces
 * RocketMQ's rules for texts and missing values.
 */
@NullMarked
package io.escrowmq.server.rest.fields;

import org.jspecify.annotations.NullMarked;
