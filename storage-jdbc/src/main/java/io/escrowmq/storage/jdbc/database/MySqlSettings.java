package io.escrowmq.storage.jdbc.database;

import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jdbi.v3.core.Handle;

/**
 * The settings of a MySQL server that decide whether a store is safe on it. TiDB and OceanBase
 * report some of the same names, but only for compatibility, so their values prove nothing.
 *
 * @param values maps each variable's lower-case name to its upper-case value; a variable that the
 *     server lacks is absent
 */
record MySqlSettings(Map<String, String> values) {

  private static final String READ =
      "show variables where variable_name in ("
          + "'group_replication_single_primary_mode', 'group_replication_consistency', 'wsrep_on',"
          + " 'log_bin', 'binlog_format', 'sync_binlog', 'innodb_flush_log_at_trx_commit',"
          + " 'innodb_doublewrite', 'innodb_flush_method')";

  private static final String REDO_LOG = "innodb_redo_log_enabled";
  private static final Set<String> METHODS_WITHOUT_SYNC = Set.of("NOSYNC", "LITTLESYNC");

  /** A configuration on which the engine does not run. */
  record Refusal(String cause, String remedy) {}

  /** Reads the variables of the session, which needs no privilege. */
  static MySqlSettings of(Handle handle) {
    Map<String, String> values = read(handle, READ);
    values.putAll(read(handle, "show global status like '" + REDO_LOG + "'"));
    return new MySqlSettings(values);
  }

  private static Map<String, String> read(Handle handle, String query) {
    return handle
        .select(query)
        .map((row, _) -> Map.entry(row.getString(1), String.valueOf(row.getString(2))))
        .collectToMap(
            variable -> variable.getKey().toLowerCase(Locale.ROOT),
            variable -> variable.getValue().toUpperCase(Locale.ROOT));
  }

  /** Whether a newly elected primary answers before it has applied the commits of the old one. */
  boolean readsStaleDataAfterFailover() {
    return is("group_replication_consistency", "EVENTUAL");
  }

  Optional<Refusal> refusal() {
    if (is("group_replication_single_primary_mode", "OFF")) {
      return Optional.of(
          new Refusal(
              "the database is configured for Group Replication with several primaries, where a"
                  + " lock holds on one member only and reads can miss acknowledged messages",
              "Use one primary: select group_replication_switch_to_single_primary_mode();"));
    }
    if (is("wsrep_on", "ON")) {
      return Optional.of(
          new Refusal(
              "the database is MySQL with Galera (wsrep_on), where a lock holds on one node only",
              "Use Group Replication with one primary, or MariaDB with Galera."));
    }
    if (is("log_bin", "ON") && is("binlog_format", "STATEMENT")) {
      return Optional.of(
          new Refusal(
              "the database runs with binlog_format = STATEMENT, which rejects writes at the"
                  + " isolation level READ COMMITTED",
              "Run: set persist binlog_format = 'ROW';"));
    }
    return Optional.empty();
  }

  /** Returns the reason why a power failure can lose commits, if there is one. */
  Optional<String> lossReason() {
    if (!is("innodb_flush_log_at_trx_commit", "1")) {
      return loss(
          "innodb_flush_log_at_trx_commit", "set persist innodb_flush_log_at_trx_commit = 1");
    }
    if (is("log_bin", "ON") && !is("sync_binlog", "1")) {
      return loss("sync_binlog", "set persist sync_binlog = 1");
    }
    if (is(REDO_LOG, "OFF")) {
      return loss(REDO_LOG, "alter instance enable innodb redo_log");
    }
    if (METHODS_WITHOUT_SYNC.contains(value("innodb_flush_method"))) {
      return loss("innodb_flush_method", "remove innodb_flush_method from its configuration");
    }
    if (MariaDbDialect.tearsPages(value("innodb_doublewrite"))) {
      return loss("innodb_doublewrite", "set innodb_doublewrite = on in its configuration");
    }
    return Optional.empty();
  }

  private Optional<String> loss(String name, String remedy) {
    return Optional.of(
        "the database runs with %s = %s: a power cut can lose committed data (%s)"
            .formatted(name, value(name), remedy));
  }

  private boolean is(String name, String expected) {
    return value(name).equals(expected);
  }

  private String value(String name) {
    return values.getOrDefault(name, "");
  }
}
