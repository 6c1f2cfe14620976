package io.escrowmq.storage.ignite;

import io.escrowmq.spi.storage.StorageException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.IntStream;
import org.apache.ignite.table.Tuple;

/** Creates the zone and the tables, and compares an existing zone with the settings. */
final class IgniteSchema {

  private static final String ZONE =
      "select z.zone_name, z.zone_replicas, z.zone_partitions, z.zone_consistency_mode,"
          + " t.storage_profile, c.column_name from system.tables t join system.zones z on z.zone_id = t.zone_id"
          + " left join system.table_columns c on c.table_id = t.table_id and c.column_name = 'REDO_ID'"
          + " where t.schema_name = ? and t.table_name = 'MQ_STORE'";

  /** Ignite 3.1 fails to plan {@code count(*)} on this view. */
  private static final String REPLICAS =
      "select partition_id from system.local_partition_states"
          + " where schema_name = ? and table_name = 'MQ_STORE'";

  private IgniteSchema() {}

  /** Returns the DDL, which several servers may run at once. */
  static String script(IgniteOptions options) {
    try (InputStream in =
        Objects.requireNonNull(IgniteSchema.class.getResourceAsStream("schema.sql"))) {
      return new String(in.readAllBytes(), StandardCharsets.UTF_8)
          .replace("${schema}", '"' + options.schema() + '"')
          .replace("${replicas}", Integer.toString(options.zone().replicas()))
          .replace("${partitions}", Integer.toString(options.zone().partitions()))
          .replace("${profile}", options.zone().storageProfile());
    } catch (IOException e) {
      throw new UncheckedIOException("the plug-in's jar cannot be read", e);
    }
  }

  /** Throws if the zone of the tables is weaker than configured, or differs from the settings. */
  static void checkZone(IgniteConnection connection, IgniteOptions options) {
    var _ = readChecked(connection, options);
  }

  /** Like {@link #checkZone}, and migrates the tables of format 1. */
  static void checkAndMigrate(IgniteConnection connection, IgniteOptions options) {
    if (readChecked(connection, options).stream()
        .anyMatch(row -> row.value("column_name") == null)) {
      connection.executeScript(script(options));
      connection.executeScript(
          "alter table \"%s\".mq_store add column redo_id varchar".formatted(options.schema()));
    }
  }

  /**
   * Describes the shortage if a partition runs on fewer nodes than a majority of the configured
   * replicas. A zone with too few nodes has smaller Raft groups than it declares, and they commit.
   */
  static Optional<String> findReplicaShortage(IgniteConnection connection, IgniteOptions options) {
    List<Integer> replicas =
        connection
            .query(null, IgniteConnection.OPERATION_TIMEOUT_MS, REPLICAS, options.schema())
            .stream()
            .map(row -> row.intValue(0))
            .toList();
    int fewest =
        IntStream.range(0, options.zone().partitions())
            .map(partition -> Collections.frequency(replicas, partition))
            .min()
            .orElseThrow();
    return fewest > options.zone().replicas() / 2
        ? Optional.empty()
        : Optional.of(
            "a partition of the schema %s runs on %s of Ignite's nodes, too few for %s replicas"
                .formatted(options.schema(), fewest, options.zone().replicas()));
  }

  private static List<Tuple> readChecked(IgniteConnection connection, IgniteOptions options) {
    List<Tuple> rows =
        connection.query(null, IgniteConnection.OPERATION_TIMEOUT_MS, ZONE, options.schema());
    rows.forEach(row -> checkZone(row, options.zone()));
    return rows;
  }

  private static void checkZone(Tuple row, IgniteOptions.Zone wanted) {
    String zone = "Ignite's zone " + row.stringValue("zone_name");
    String mode = row.stringValue("zone_consistency_mode");
    if (!mode.equals("STRONG_CONSISTENCY")) {
      throw StorageException.refused(
          zone + " has the consistency mode " + mode + ", which can lose acknowledged writes",
          "Set escrowmq.storage.ignite.schema to a new name; the server then creates a zone.");
    }
    int replicas = row.intValue("zone_replicas");
    if (replicas < wanted.replicas()) {
      throw StorageException.refused(
          "%s has %s replicas instead of %s".formatted(zone, replicas, wanted.replicas()),
          "Add replicas with ALTER ZONE, or lower escrowmq.storage.ignite.replicas.");
    }
    int partitions = row.intValue("zone_partitions");
    String profile = row.stringValue("storage_profile");
    if (partitions != wanted.partitions() || !profile.equals(wanted.storageProfile())) {
      throw StorageException.refused(
          "%s has %s partitions and the storage profile %s, which cannot be changed"
              .formatted(zone, partitions, profile),
          "Set escrowmq.storage.ignite.partitions and storage-profile to these values, or copy"
              + " the store into another schema.");
    }
  }
}
