package io.escrowmq.architecture.promises;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.springframework.core.io.Resource;
import org.springframework.core.io.support.PathMatchingResourcePatternResolver;

/**
 * Reads the columns from the SQL scripts of the store, the cluster, the intake and the application
 * libraries. The check needs no database, so it also covers MariaDB where none is installed.
 */
final class SchemaScripts {
  private static final List<String> LOCATIONS =
      List.of(
          "classpath*:io/escrowmq/storage/jdbc/*/*.sql",
          "classpath*:escrowmq/flyway/*/*.sql",
          "classpath*:escrowmq/flyway/recovery/*/*.sql");
  private static final Pattern TABLE =
      Pattern.compile(
          "create (?:[a-z]+ )?table (?:if not exists )?(?:\\S+\\.)?(\\w+) \\(\\n(.+?)\\n\\)",
          Pattern.DOTALL);
  private static final Pattern COLUMN =
      Pattern.compile(
          "(?m)^ {2}(?!(?:primary|unique|key|index|constraint|check) )(\\w+) +(\\w+(?:\\(\\d+\\))?)");

  private SchemaScripts() {}

  /** Returns a line for each column: the script's folder, the table, the column and its type. */
  static Collection<String> columns() throws IOException {
    Collection<String> lines = new TreeSet<>();
    for (String location : LOCATIONS) {
      for (Resource script : new PathMatchingResourcePatternResolver().getResources(location)) {
        String folder = script.getURI().toString().replaceAll(".*/([^/]+)/[^/]+", "$1");
        Matcher table = TABLE.matcher(script.getContentAsString(StandardCharsets.UTF_8));
        while (table.find()) {
          Matcher column = COLUMN.matcher(table.group(2));
          while (column.find()) {
            lines.add(String.join(" ", folder, table.group(1), column.group(1), column.group(2)));
          }
        }
      }
    }
    return lines;
  }
}
