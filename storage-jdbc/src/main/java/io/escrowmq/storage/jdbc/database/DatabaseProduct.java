package io.escrowmq.storage.jdbc.database;

import java.sql.SQLException;
import java.util.Locale;
import org.jdbi.v3.core.Handle;

/**
 * The product that a database server reports itself to be. Several products accept the same kind of
 * URL. The engine derives their capabilities from the product instead of probing, because a product
 * may implement a lock function as a stub that always succeeds.
 *
 * @param version the version string that the server reports
 */
public record DatabaseProduct(Kind kind, String version) {

  /** The products that are distinguished. */
  public enum Kind {
    POSTGRESQL,
    YUGABYTEDB,
    COCKROACHDB,
    MARIADB,
    /** MariaDB as a node of a Galera cluster. */
    GALERA,
    TIDB,
    OCEANBASE,
    /** MySQL, or any other server that uses its protocol. */
    MYSQL,
    H2
  }

  /** Queries the server. */
  public static DatabaseProduct of(Handle handle) throws SQLException {
    String url = handle.getConnection().getMetaData().getURL();
    if (url.startsWith("jdbc:h2:")) {
      return new DatabaseProduct(
          Kind.H2, "H2 " + handle.getConnection().getMetaData().getDatabaseProductVersion());
    }
    String version = handle.select("select version()").mapTo(String.class).one();
    if (url.startsWith("jdbc:postgresql:")) {
      return likePostgres(version);
    }
    DatabaseProduct product = likeMySql(version);
    if (product.kind == Kind.MYSQL) {
      // Also check version_comment, which still names TiDB or OceanBase if an administrator has
      // overridden the version string.
      String comment = handle.select("select @@version_comment").mapTo(String.class).one();
      Kind kind = likeMySql(String.valueOf(comment)).kind;
      return kind == Kind.TIDB || kind == Kind.OCEANBASE
          ? new DatabaseProduct(kind, version)
          : product;
    }
    return product.kind == Kind.MARIADB && isGaleraNode(handle)
        ? new DatabaseProduct(Kind.GALERA, version)
        : product;
  }

  /**
   * Identifies a product with PostgreSQL's protocol by its version string, for example {@code
   * PostgreSQL 15.2-YB-2.25.1.0-b0 on ...}, {@code CockroachDB CCL v25.4.0}.
   */
  static DatabaseProduct likePostgres(String version) {
    if (version.startsWith("CockroachDB")) {
      return new DatabaseProduct(Kind.COCKROACHDB, version);
    }
    return new DatabaseProduct(
        version.contains("-YB-") ? Kind.YUGABYTEDB : Kind.POSTGRESQL, version);
  }

  /**
   * Identifies a product with MySQL's protocol by its version string, for example {@code
   * 8.0.11-TiDB-v8.5.0}, {@code 5.7.25-OceanBase_CE-v4.3.5.6}.
   */
  static DatabaseProduct likeMySql(String version) {
    String words = version.toLowerCase(Locale.ROOT);
    if (words.contains("tidb")) {
      return new DatabaseProduct(Kind.TIDB, version);
    }
    if (words.contains("oceanbase")) {
      return new DatabaseProduct(Kind.OCEANBASE, version);
    }
    return new DatabaseProduct(words.contains("mariadb") ? Kind.MARIADB : Kind.MYSQL, version);
  }

  /**
   * Whether the server is a Galera node. A server that was built without Galera lacks the variable
   * {@code wsrep_on}.
   */
  static boolean isGaleraNode(Handle handle) {
    return handle
        .select("show global variables like 'wsrep_on'")
        .map((row, _) -> row.getString(2))
        .findFirst()
        .filter("ON"::equals)
        .isPresent();
  }

  boolean isMariaDb() {
    return kind == Kind.MARIADB || kind == Kind.GALERA;
  }

  /** Returns the name and version for display. */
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
