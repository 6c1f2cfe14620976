package io.escrowmq.storage.jdbc.placement;

import static java.util.stream.Collectors.joining;

import io.escrowmq.storage.jdbc.database.JdbcOptions;
import io.escrowmq.storage.jdbc.database.SchemaManager;
import java.util.List;

/** The scripts for one database of a cluster that has several. Each script may be repeated. */
public final class DatabaseScripts {

  /** The tables in the schema that the database's URL names. */
  static final List<String> TABLES =
      List.of(
          "mq_cluster", "mq_lease", "mq_server", "mq_map", "mq_database", "mq_shard", "mq_contact");

  private DatabaseScripts() {}

  /** Returns the script for the schema that the database's URL names. */
  public static String tables(String vendor, String schema, String name) {
    return "-- Run this script in the database %s.\n".formatted(checked(name))
        + SchemaManager.mapScript(vendor, schema);
  }

  /** Returns the grants on the tables of {@link #tables}, and on no other table of the schema. */
  public static String grants(String vendor, String schema, String role) {
    String grantee = ShardGrants.grantee(vendor, role);
    String quoted = ShardGrants.quoted(vendor, schema);
    String usage =
        vendor.startsWith("postgresql")
            ? "grant usage on schema %s to %s;\n".formatted(quoted, grantee)
            : "";
    return TABLES.stream()
        .map(table ->
            "grant select, insert, update, delete on %s.%s to %s;\n"
                .formatted(quoted, table, grantee))
        .collect(joining("", usage, "\n"));
  }

  /**
   * Returns the statements that follow {@link #tables} to let an empty database replace a lost one.
   * They do not change a database that has shards.
   */
  public static String replacement(String vendor, String name) {
    String insert =
        vendor.startsWith("postgresql")
            ? "insert into %s on conflict do nothing;\n"
            : "insert ignore into %s;\n";
    return "-- This database replaces the lost database %s, whose messages are given up.\n"
            .formatted(checked(name))
        + insert.formatted(
            "mq_map select 1, '%s', '', '', '', 0 from mq_cluster where not exists (select 1 from mq_lease)"
                .formatted(name))
        + insert.formatted("mq_cluster select " + SchemaManager.MAP_VERSION + " from mq_map")
        + "\n";
  }

  private static String checked(String name) {
    if (!JdbcOptions.isDatabaseName(name)) {
      throw new IllegalArgumentException(
          "the database name '%s' cannot be used: use a lower-case letter, and then at most 31 lower-case letters, digits and -"
              .formatted(name));
    }
    return name;
  }
}
