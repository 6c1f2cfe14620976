package io.escrowmq.job.worker.delivery;

import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A message as a row.
 *
 * @param values a value for each column of the declaration, by the column's current name
 */
record DeliveredRow(
    TableDeclaration declaration, Map<String, @Nullable Object> values, MessageVersion version) {}
