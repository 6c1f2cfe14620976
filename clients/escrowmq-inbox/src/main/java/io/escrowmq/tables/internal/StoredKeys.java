package io.escrowmq.tables.internal;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Types;
import java.util.Locale;
import java.util.Set;

/**
 * Compares a key with the key of the row that a database has found for it. The two differ if the
 * column's collation ignores letter case, accents or trailing spaces, as the defaults of MariaDB,
 * MySQL and SQL Server do. The row then belongs to another key, and must decide nothing.
 */
public final class StoredKeys {

  private StoredKeys() {}

  /** Returns the key in a column of text or of UTF-8 bytes, without the padding of a fixed size. */
  public static String read(ResultSet row, int column) throws SQLException {
    if (row.getObject(column) instanceof byte[] bytes) {
      return new String(bytes, UTF_8);
    }
    String key = row.getString(column);
    int type = row.getMetaData().getColumnType(column);
    return type == Types.CHAR || type == Types.NCHAR ? key.stripTrailing() : key;
  }

  /** Returns whether the column has exactly this key. A column for UUIDs stores no letter case. */
  public static boolean has(ResultSet row, int column, String key) throws SQLException {
    String stored = read(row, column);
    return isSame(key, stored)
        || (stored.equals(key.toLowerCase(Locale.ROOT))
            && "uuid".equalsIgnoreCase(row.getMetaData().getColumnTypeName(column)));
  }

  public static boolean isSame(String key, String stored) {
    return contains(Set.of(stored), key);
  }

  /** Accepts the question mark that drivers store in place of an unpaired surrogate. */
  public static boolean contains(Set<String> stored, String key) {
    return stored.contains(key) || stored.contains(new String(key.getBytes(UTF_8), UTF_8));
  }

  /** Returns the cause and the remedy for a key whose place the row of another key has taken. */
  public static String conflict(Dialect dialect, String table, String columns, String key) {
    String remedy =
        switch (dialect) {
          case MYSQL -> "the collation utf8mb4_nopad_bin (on MySQL, utf8mb4_0900_bin)";
          case POSTGRESQL -> "the type varchar with a deterministic collation";
          case H2 -> "the type varchar, in a database without IGNORECASE or a collation";
          case ORACLE -> "the collation BINARY, or sessions with NLS_COMP=BINARY";
          case SQL_SERVER, OTHER -> "a binary collation, and keys without trailing spaces";
        };
    return "the table %s treats the key '%s' as equal to another key; give %s %s"
        .formatted(table, key, columns, remedy);
  }
}
