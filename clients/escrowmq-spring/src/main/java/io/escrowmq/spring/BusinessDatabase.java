package io.escrowmq.spring;

import io.escrowmq.tables.TableSchema;
import java.util.Optional;
import javax.sql.DataSource;

/**
 * The application's database, in whose transactions messages take part. Declare this bean to choose
 * among several data sources.
 *
 * @param schema the schema of the messaging tables; empty for the connection's default schema. On
 *     MySQL and MariaDB, a schema is a database
 * @param tenants present if each tenant has its own messaging tables
 */
public record BusinessDatabase(
    DataSource source, Optional<String> schema, Optional<EscrowTenants> tenants) {

  /** Throws {@link SetupException} if the schema is not a plain identifier. */
  public BusinessDatabase {
    try {
      schema.ifPresent(TableSchema::of);
    } catch (IllegalArgumentException e) {
      throw new SetupException(String.valueOf(e.getMessage()), "Correct escrowmq.client.schema.");
    }
  }

  public BusinessDatabase(DataSource source) {
    this(source, Optional.empty(), Optional.empty());
  }

  public BusinessDatabase withSchema(String name) {
    return new BusinessDatabase(source, Optional.of(name), tenants);
  }

  public BusinessDatabase withTenants(EscrowTenants listed) {
    return new BusinessDatabase(source, schema, Optional.of(listed));
  }
}
