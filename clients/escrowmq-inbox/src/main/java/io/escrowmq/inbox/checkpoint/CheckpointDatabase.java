package io.escrowmq.inbox.checkpoint;

import io.escrowmq.tables.TableSchema;
import java.util.Map;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * The database of a consumer.
 *
 * @param tenants returns the data sources by tenant; without tenants, one with an empty name
 * @param name precedes the tenant in the checkpoint's key. A group that changes to a database with
 *     another name continues at its offsets, and does not take that database for a restored one
 */
public record CheckpointDatabase(
    TableSchema schema,
    ProcessedRows processed,
    Supplier<Map<String, DataSource>> tenants,
    String name) {

  public CheckpointDatabase(
      TableSchema schema, ProcessedRows processed, Supplier<Map<String, DataSource>> tenants) {
    this(schema, processed, tenants, "");
  }

  /** Returns a database without tenants that has an inbox in its default schema. */
  public static CheckpointDatabase of(DataSource source) {
    return new CheckpointDatabase(
        TableSchema.DEFAULT, ProcessedRows.INBOX, () -> Map.of("", source));
  }
}
