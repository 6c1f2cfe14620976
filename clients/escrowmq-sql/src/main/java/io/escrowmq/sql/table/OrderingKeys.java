package io.escrowmq.sql.table;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.script.TableDefinition;
import java.util.List;
import java.util.StringJoiner;

/** The ordering key of a row: the text of its key columns, joined by slashes. */
public final class OrderingKeys {
  private static final String NULL_PART = "%null";

  private OrderingKeys() {}

  /**
   * Returns the key for the values of the given columns. In a key of several parts, % and / are
   * escaped.
   */
  public static String of(TableDefinition table, List<Integer> columns, Row values) {
    StringJoiner key = new StringJoiner("/");
    for (int i = 0; i < columns.size(); i++) {
      Object value = values.get(i);
      if (value == null) {
        key.add(NULL_PART);
      } else {
        String text =
            table.scalarText(null).print(value, table.columns().get(columns.get(i)).type());
        key.add(columns.size() == 1 ? text : text.replace("%", "%25").replace("/", "%2F"));
      }
    }
    return key.toString();
  }
}
