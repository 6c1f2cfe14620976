package io.escrowmq.storage.jdbc.database;

import io.escrowmq.storage.jdbc.rows.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Locale;

/**
 * What a database server says that it is. Several products answer to one URL, and what they can do
 * is never found out by trying: a lock function may be a stub that says yes to everybody.
 *
 * @param version the server's own words
 */
public record Product(Kind kind, String version) {

  /** The products that are told apart. */
  public enum Kind {
    POSTGRESQL,
    YUGABYTEDB,
    COCKROACHDB,
    MARIADB,
    /** MariaDB as a node of a Galera cluster. */
    GALERA,
    TIDB,
    OCEANBASE,
    /** Any other server that speaks MySQL's protocol. */
    MYSQL,
    H2
  }

  /** Asks the server. */
  public static Product of(Connection connection) throws SQLException {
    String url = connection.getMetaData().getURL();
    if (url.startsWith("jdbc:h2:")) {
      return new Product(Kind.H2, "H2 " + connection.getMetaData().getDatabaseProductVersion());
    }
    Sql sql = new Sql(connection);
    String version = sql.first("select version()", row -> row.getString(1)).orElse("");
    if (url.startsWith("jdbc:postgresql:")) {
      return likePostgres(version);
    }
    Product product = likeMySql(version);
    return product.kind == Kind.MARIADB && isGaleraNode(sql)
        ? new Product(Kind.GALERA, version)
        : product;
  }

  /** For example {@code PostgreSQL 15.2-YB-2.25.1.0-b0 on ...}, {@code CockroachDB CCL v25.4.0}. */
  static Product likePostgres(String version) {
    if (version.startsWith("CockroachDB")) {
      return new Product(Kind.COCKROACHDB, version);
    }
    return new Product(version.contains("-YB-") ? Kind.YUGABYTEDB : Kind.POSTGRESQL, version);
  }

  /** For example {@code 8.0.11-TiDB-v8.5.0}, {@code 5.7.25-OceanBase_CE-v4.3.5.6}. */
  static Product likeMySql(String version) {
    String words = version.toLowerCase(Locale.ROOT);
    if (words.contains("tidb")) {
      return new Product(Kind.TIDB, version);
    }
    if (words.contains("oceanbase")) {
      return new Product(Kind.OCEANBASE, version);
    }
    return new Product(words.contains("mariadb") ? Kind.MARIADB : Kind.MYSQL, version);
  }

  /** A server that was built without Galera has no such variable. */
  static boolean isGaleraNode(Sql sql) throws SQLException {
    return sql.first("show global variables like 'wsrep_on'", row -> row.getString(2))
        .filter("ON"::equals)
        .isPresent();
  }

  /** Name and version, for people. */
  public String description() {
    return switch (kind) {
      case POSTGRESQL, COCKROACHDB, H2 -> version;
      case YUGABYTEDB -> "YugabyteDB (" + version + ")";
      case MARIADB -> "MariaDB " + version;
      case GALERA -> "MariaDB " + version + " with Galera";
      case TIDB -> "TiDB (" + version + ")";
      case OCEANBASE -> "OceanBase (" + version + ")";
      case MYSQL -> "MySQL " + version;
    };
  }
}
