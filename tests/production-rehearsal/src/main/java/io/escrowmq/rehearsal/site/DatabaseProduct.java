package io.escrowmq.rehearsal.site;

import java.io.IOException;
import java.util.List;

/**
 * An installed database's programs, and the queries with which drills observe the database.
 * Commands that an operator runs belong in the manual instead.
 */
public sealed interface DatabaseProduct permits PostgresProduct, MySqlProduct {
  /** Finds the installed programs, or fails with instructions for installing them. */
  static DatabaseProduct find(Vendor vendor) throws IOException {
    return switch (vendor) {
      case POSTGRESQL -> new PostgresProduct();
      case MYSQL -> new MySqlProduct();
    };
  }

  Vendor vendor();

  /** Returns the system account of the database. */
  String account();

  String settingsDirectory();

  int documentedPort();

  /** Returns the protocol's name for {@code openssl s_client -starttls}. */
  String startTlsProtocol();

  /** Makes the programs available on a machine, and directs them to that machine's database. */
  void install(Machine machine, int port) throws IOException;

  /** Runs statements as the administrator, and returns one line for each row. */
  String query(Machine machine, String sql) throws Exception;

  /** Whether commits wait for a connected standby. */
  boolean hasSynchronousStandby(Machine primary) throws Exception;

  /** Returns the ids of the servers' sessions. */
  List<String> serverSessions(Machine primary) throws Exception;

  /** Whether the servers' role can log in with the password. */
  boolean acceptsPassword(Machine primary, int port, String password) throws Exception;

  /** Waits for evidence that the database frees the space of a shard's expired data. */
  void awaitReclaimedSpace(Machine primary, String schema) throws Exception;

  /** Lets the primary commit alone, and stops the standby from receiving further commits. */
  void interruptReplication(Machine primary, Machine standby) throws Exception;

  /** Returns a JDBC URL with credentials. */
  String url(String hostAndPort, String database, String user, String password);
}
