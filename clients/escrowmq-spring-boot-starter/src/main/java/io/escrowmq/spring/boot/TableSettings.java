package io.escrowmq.spring.boot;

import io.escrowmq.spring.BusinessDatabase;
import io.escrowmq.spring.EscrowTenants;
import io.escrowmq.spring.SetupException;
import org.springframework.beans.factory.ObjectProvider;

/** Applies the tables' schema and the list of tenants to the application's database. */
final class TableSettings {

  private TableSettings() {}

  static BusinessDatabase apply(
      BusinessDatabase database,
      EscrowClientProperties properties,
      ObjectProvider<EscrowTenants> tenants) {
    String schema = properties.schema();
    EscrowTenants listed = tenants.getIfAvailable();
    BusinessDatabase located =
        schema == null || schema.isBlank() ? database : database.withSchema(schema.strip());
    return listed == null ? located : located.withTenants(listed);
  }

  /** Throws if the application's own {@link BusinessDatabase} bean ignores either setting. */
  static void requireApplied(
      BusinessDatabase database,
      EscrowClientProperties properties,
      ObjectProvider<EscrowTenants> tenants) {
    BusinessDatabase wanted = apply(database, properties, tenants);
    if (!wanted.schema().equals(database.schema())
        || wanted.tenants().isPresent() != database.tenants().isPresent()) {
      throw new SetupException(
          "The application's BusinessDatabase bean ignores escrowmq.client.schema or the"
              + " EscrowTenants bean",
          "Call withSchema and withTenants where that BusinessDatabase is created.");
    }
  }
}
