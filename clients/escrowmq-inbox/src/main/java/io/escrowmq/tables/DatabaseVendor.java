package io.escrowmq.tables;

import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLFeatureNotSupportedException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Optional;

/** A database product that can contain an application's tables. */
public enum DatabaseVendor {
  POSTGRESQL("postgres"),
  MARIADB("mariadb"),
  MYSQL("mysql"),
  /** H2, in any compatibility mode. */
  H2("h2"),
  /** Oracle Database 19c or later. Not tested on the real database. */
  ORACLE("oracle"),
  /** Microsoft SQL Server 2016 or later. Not tested on the real database. */
  SQL_SERVER("sqlserver");

  private final String namePart;

  DatabaseVendor(String namePart) {
    this.namePart = namePart;
  }

  /**
   * Returns the vendor of a connection, without a round trip.
   *
   * @throws SQLFeatureNotSupportedException if the database is another product
   */
  public static DatabaseVendor of(Connection connection) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    return find(product)
        .orElseThrow(() ->
            new SQLFeatureNotSupportedException(
                "the database "
                    + product
                    + " is not supported: use PostgreSQL, MySQL, MariaDB, H2, Oracle or SQL Server"));
  }

  /** Like {@link #of}, but returns empty for another product. */
  public static Optional<DatabaseVendor> detect(Connection connection) throws SQLException {
    return find(connection.getMetaData().getDatabaseProductName());
  }

  /**
   * Returns the vendor with the given name, or empty for another product.
   *
   * @param product an {@link #id}, or the result of {@link
   *     java.sql.DatabaseMetaData#getDatabaseProductName}
   */
  public static Optional<DatabaseVendor> find(String product) {
    // Every send and delivery asks several times.
    return switch (product) {
      case "PostgreSQL" -> Optional.of(POSTGRESQL);
      case "MySQL" -> Optional.of(MYSQL);
      case "MariaDB" -> Optional.of(MARIADB);
      default -> findByPart(product);
    };
  }

  private static Optional<DatabaseVendor> findByPart(String product) {
    String name = product.toLowerCase(Locale.ROOT).replace(" ", "");
    return Arrays.stream(values()).filter(vendor -> name.contains(vendor.namePart)).findFirst();
  }

  /** Returns the name for {@code mq ddl --vendor}, which is also Spring Boot's {@code {vendor}}. */
  public String id() {
    return name().toLowerCase(Locale.ROOT).replace("_", "");
  }

  /**
   * Returns an SQL condition that is true on a replica or a former primary, whose data may be
   * stale. The condition is always false on H2, Oracle and SQL Server.
   */
  public String readOnlyCondition() {
    return switch (this) {
      case POSTGRESQL -> "(current_setting('transaction_read_only') = 'on')";
      // An Aurora reader sets only innodb_read_only.
      case MYSQL, MARIADB ->
          "(concat(@@global.read_only) not in ('0', 'OFF') or concat(@@global.innodb_read_only) not in ('0', 'OFF'))";
      case H2, ORACLE, SQL_SERVER -> "(1 = 0)";
    };
  }
}
