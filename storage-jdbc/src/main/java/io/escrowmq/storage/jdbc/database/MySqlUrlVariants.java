package io.escrowmq.storage.jdbc.database;

import java.util.List;
import java.util.Map;

/**
 * The driver's parameters for a {@code jdbc:mysql:} URL, by database product.
 *
 * @param forMySql the parameters as MySQL Connector/J reads them
 * @param forMariaDb the parameters as in a {@code jdbc:mariadb:} URL, for compatibility with
 *     earlier releases; the TLS mode is raised if the URL asks for a stricter one
 * @param problems describes each parameter that has no effect, without its value
 */
public record MySqlUrlVariants(
    Map<String, String> forMySql, Map<String, String> forMariaDb, List<String> problems) {

  /** The TLS modes, from the weakest to the strictest. */
  private static final List<String> TLS_MODES =
      List.of("disable", DriverConnections.PREFERRED_TLS, "trust", "verify-ca", "verify-full");

  public MySqlUrlVariants {
    forMySql = Map.copyOf(forMySql);
    forMariaDb = Map.copyOf(forMariaDb);
    problems = List.copyOf(problems);
  }

  /** Returns a higher number for a stricter TLS mode, and -1 for an unknown mode. */
  static int strictness(String tlsMode) {
    return TLS_MODES.indexOf(tlsMode);
  }

  boolean isStricterForMariaDb() {
    return strictness(forMariaDb.getOrDefault("sslMode", ""))
        > strictness(forMySql.getOrDefault("sslMode", ""));
  }

  /** Omits the parameters, which may include a password. */
  @Override
  public String toString() {
    return "MySqlUrlVariants" + problems;
  }
}
