package io.escrowmq.storage.jdbc.intake;

import io.escrowmq.storage.jdbc.database.SchemaManager;
import io.escrowmq.storage.jdbc.database.SchemaNames;
import java.util.List;

/** Provides the script for the tables and functions with which applications enqueue messages. */
public final class IntakeSchema {

  private static final List<String> VENDORS = List.of("postgresql", "postgresql-plain", "h2");

  private IntakeSchema() {}

  /** Returns the databases that have a script. */
  public static List<String> vendors() {
    return VENDORS;
  }

  /**
   * Returns the script for administrators; servers never run it.
   *
   * @param schema the schema for the tables, preferably that of the application's tables
   * @throws IllegalArgumentException if there is no script for this vendor, or the schema's name is
   *     invalid
   */
  public static String script(String vendor, String schema) {
    if (!VENDORS.contains(vendor)) {
      throw new IllegalArgumentException(
          "no intake for " + vendor + "; there are scripts for " + VENDORS);
    }
    return SchemaManager.read("io/escrowmq/storage/jdbc/" + vendor + "-intake/V1__intake.sql")
        .replace("${schema}", SchemaNames.quoted(schema));
  }
}
