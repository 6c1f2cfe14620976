package io.escrowmq.sql;

/**
 * A column of an output.
 *
 * @param type the type as a script declares it, such as {@code DECIMAL(12,2)}
 */
public record SqlColumn(String name, String type, boolean nullable) {}
