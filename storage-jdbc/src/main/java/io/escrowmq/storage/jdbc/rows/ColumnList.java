package io.escrowmq.storage.jdbc.rows;

import java.util.ArrayList;
import java.util.List;

/** Columns and their types. */
record ColumnList(List<String> names, List<ColumnType> types) {

  /** Parses column definitions in PostgreSQL's syntax: {@code position int8, body bytea}. */
  static ColumnList of(String definition) {
    ColumnList columnList = new ColumnList(new ArrayList<>(), new ArrayList<>());
    for (String column : definition.split(", ", -1)) {
      int blank = column.indexOf(' ');
      columnList.names.add(column.substring(0, blank));
      columnList.types.add(ColumnType.named(column.substring(blank + 1)));
    }
    return columnList;
  }
}
