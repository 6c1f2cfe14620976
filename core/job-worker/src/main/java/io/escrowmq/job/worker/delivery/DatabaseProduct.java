package io.escrowmq.job.worker.delivery;

import com.zaxxer.hikari.HikariConfig;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** The SQL that differs between the supported databases. */
enum DatabaseProduct {
  POSTGRESQL,
  MARIADB,
  H2;

  /**
   * Returns the product of a URL such as {@code jdbc:postgresql://host/name}. MySQL uses MariaDB's
   * driver.
   */
  static DatabaseProduct of(String url) {
    return valueOf(url.split(":", 3)[1].toUpperCase(Locale.ROOT));
  }

  void configure(HikariConfig pool, Duration timeout) {
    switch (this) {
      case POSTGRESQL -> {
        // This setting lets a string be written to a column of type uuid, jsonb or enum.
        pool.addDataSourceProperty("stringtype", "unspecified");
        pool.addDataSourceProperty("socketTimeout", Long.toString(timeout.toSeconds()));
      }
      case MARIADB -> {
        // Without the strict mode, the database would truncate a value instead of rejecting it.
        pool.setConnectionInitSql("set time_zone = '+00:00', sql_mode = 'STRICT_ALL_TABLES'");
        pool.addDataSourceProperty("socketTimeout", Long.toString(timeout.toMillis()));
      }
      case H2 -> {}
    }
  }

  String quote(String identifier) {
    String quote = this == MARIADB ? "`" : "\"";
    return quote + identifier.replace(quote, quote + quote) + quote;
  }

  /** Returns an insert, or an upsert if there is a key. The names of the columns must be quoted. */
  String writeStatement(String table, List<String> columns, List<String> key) {
    String into = " into " + table + " (" + String.join(", ", columns) + ")";
    String values = " values (" + String.join(", ", Collections.nCopies(columns.size(), "?")) + ")";
    if (key.isEmpty()) {
      return "insert" + into + values;
    }
    return switch (this) {
      case POSTGRESQL ->
          "insert"
              + into
              + values
              + " on conflict ("
              + String.join(", ", key)
              + ") do update set "
              + columns.stream()
                  .map(it -> it + " = excluded." + it)
                  .collect(Collectors.joining(", "));
      case MARIADB ->
          "insert"
              + into
              + values
              + " on duplicate key update "
              + columns.stream()
                  .map(it -> it + " = values(" + it + ")")
                  .collect(Collectors.joining(", "));
      case H2 -> "merge" + into + " key (" + String.join(", ", key) + ")" + values;
    };
  }
}
