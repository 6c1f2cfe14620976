package io.escrowmq.sql.table;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.TableDefinition;
import java.util.function.Predicate;

/** Checks the columns of a table that must not be NULL. */
public final class RequiredColumns {
  private final TableDefinition table;
  private final int[] required;

  /**
   * Creates a check of the table's NOT NULL, PRIMARY KEY and WATERMARK columns, limited to the
   * columns that pass the given test.
   */
  public RequiredColumns(TableDefinition table, Predicate<ColumnDefinition> test) {
    this.table = table;
    this.required =
        table.indexesOf(test).stream()
            .mapToInt(it -> it)
            .filter(it -> isRequired(table, it))
            .toArray();
  }

  public static boolean isRequired(TableDefinition table, int column) {
    return table.columns().get(column).notNull()
        || table.primaryKey().contains(column)
        || column == table.timeColumn();
  }

  /**
   * Returns the row, which must have all columns of the table. Throws {@link
   * IllegalArgumentException} if a required column is NULL.
   */
  public Row check(Row row) {
    for (int index : required) {
      if (row.get(index) == null) {
        String rule = table.primaryKey().contains(index) ? "in the PRIMARY KEY" : "NOT NULL";
        throw new IllegalArgumentException(
            "column "
                + table.columns().get(index).name()
                + " is missing or null, but is "
                + (index == table.timeColumn() ? "the WATERMARK column" : rule));
      }
    }
    return row;
  }
}
