package io.escrowmq.storage.jdbc.rows;

import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Binds a statement for many rows on PostgreSQL, with one array parameter per column. */
public final class ArrayRows {

  private ArrayRows() {}

  /**
   * Returns the statement with its arrays.
   *
   * @param sql a statement in the form of {@link BulkStatement#fromArrays}
   * @param table the result of {@link #inFromClause} or {@link #inSelectList}
   */
  public static BoundStatement bind(
      String sql, String table, List<ColumnType> types, List<@Nullable Object[]> rows) {
    List<@Nullable Object> arrays = new ArrayList<>(types.size());
    for (int column = 0; column < types.size(); column++) {
      arrays.add(column(types.get(column), rows, column));
    }
    return new BoundStatement(sql.replace("%s", table), types, arrays);
  }

  /**
   * Returns the arrays as a table that PostgreSQL reads without copying each array to a temporary
   * store. The subquery hides the number of rows from the planner, which would otherwise plan a
   * statement for few rows again at every execution.
   */
  public static String inSelectList(List<ColumnType> types) {
    StringJoiner columns = new StringJoiner(", ", "(select ", ") as v");
    for (int i = 0; i < types.size(); i++) {
      String array = "?::" + types.get(i).postgres() + "[]";
      columns.add("unnest(" + (i == 0 ? "(select " + array + ")" : array) + ") as a" + i);
    }
    return columns.toString();
  }

  /** Returns the arrays as a table in standard SQL. */
  public static String inFromClause(List<ColumnType> types) {
    StringJoiner marks = new StringJoiner(", ", "unnest(", ")");
    StringJoiner names = new StringJoiner(", ", " as v(", ")");
    for (int i = 0; i < types.size(); i++) {
      marks.add("?::" + types.get(i).postgres() + "[]");
      names.add("a" + i);
    }
    return marks.toString() + names;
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
