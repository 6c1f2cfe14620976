package io.escrowmq.storage.jdbc.rows;

import java.util.ArrayList;
import java.util.List;

/** Columns and their types. */
record Columns(List<String> names, List<ColumnType> types) {

  /**
   * Parses column definitions in PostgreSQL's syntax: {@code position int8, body bytea}.
   */
  static Columns of(String definition) {
    Columns columns = new Columns(new ArrayList<>(), new ArrayList<>());
    for (String column : definition.split(", ", -1)) {
      int blank = column.indexOf(' ');
      columns.names.add(column.substring(0, blank));
      columns.types.add(ColumnType.named(column.substring(blank + 1)));
    }
    return columns;
  }
}
