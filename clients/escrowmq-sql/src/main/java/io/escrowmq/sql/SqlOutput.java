package io.escrowmq.sql;

import java.util.List;
import java.util.Map;

/**
 * An output of a script: a table that an INSERT writes, or a table whose messages are forwarded to
 * an external destination ({@code 'deliver-to'}).
 *
 * @param format {@code json} or {@code raw}
 * @param columns the columns of the message body; in a trial run, also the writable metadata
 *     columns
 * @param options the table's WITH clause
 * @param written false if no INSERT writes the table
 * @param updating whether a row replaces the earlier row with the same ordering key
 * @param line the line of the table's declaration, or else of its INSERT
 */
public record SqlOutput(
    String table,
    String topic,
    String format,
    List<SqlColumn> columns,
    List<String> primaryKey,
    Map<String, String> options,
    boolean written,
    boolean updating,
    int line,
    int column) {}
