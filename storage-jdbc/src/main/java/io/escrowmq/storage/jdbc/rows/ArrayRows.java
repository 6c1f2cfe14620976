package io.escrowmq.storage.jdbc.rows;

import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.statement.Update;
import org.jspecify.annotations.Nullable;

/** Executes a statement for many rows on PostgreSQL, with one array parameter per column. */
public final class ArrayRows {

  private ArrayRows() {}

  /**
   * Executes a statement, and returns the number of changed rows.
   *
   * @param sql a statement in the form of {@link BulkStatement#fromArrays}
   */
  public static int execute(
      Handle handle, String sql, List<ColumnType> types, List<@Nullable Object[]> rows) {
    Update update = handle.createUpdate(withTable(sql, types));
    for (int column = 0; column < types.size(); column++) {
      ColumnType type = types.get(column);
      update.bind(column, type.array(column(type, rows, column)));
    }
    return update.execute();
  }

  private static String withTable(String sql, List<ColumnType> types) {
    StringJoiner marks = new StringJoiner(", ", "unnest(", ")");
    StringJoiner names = new StringJoiner(", ", " as v(", ")");
    for (int i = 0; i < types.size(); i++) {
      marks.add("?::" + types.get(i).postgres() + "[]");
      names.add("a" + i);
    }
    return String.format(sql, marks.toString() + names);
  }

  private static @Nullable Object[] column(
      ColumnType type, List<@Nullable Object[]> rows, int column) {
    @Nullable Object[] values =
        switch (type) {
          case INT -> new Integer[rows.size()];
          case LONG -> new Long[rows.size()];
          case TEXT -> new String[rows.size()];
          case BYTES -> new byte[rows.size()][];
          case UUID -> new UUID[rows.size()];
        };
    for (int i = 0; i < values.length; i++) {
      values[i] = rows.get(i)[column];
    }
    return values;
  }
}
