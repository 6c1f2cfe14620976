package io.escrowmq.sql.table;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.JavaValues;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.TableDefinition;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/**
 * Reads the message bodies of a script's output as Java values, through the reader that queries
 * use. Thread-safe.
 */
public final class OutputReader {
  private final MessageReader reader;
  private final RelDataType rowType;
  private final String declaration;
  private final Map<String, String> origins;

  /**
   * Creates the reader of a table.
   *
   * @param origins by column name, the expressions that compute the column; empty if no INSERT
   *     writes the table
   */
  public OutputReader(
      TableDefinition table,
      Map<String, String> origins,
      ScriptSettings settings,
      ExpressionCompiler expressions) {
    this.reader = new MessageReader(BodyDeclaration.bodyOf(table), settings, expressions);
    this.rowType = table.rowType(ColumnDefinition::isInBody);
    this.declaration = BodyDeclaration.script(table, origins.isEmpty() ? settings.zone() : null);
    this.origins = Map.copyOf(origins);
  }

  /** Returns the table's {@link BodyDeclaration#script}. */
  public String declaration() {
    return declaration;
  }

  /**
   * Returns the expressions that compute a column, without aliases; empty if no INSERT fills the
   * column.
   */
  public String origin(String column) {
    return origins.getOrDefault(column, "");
  }

  /** Throws {@link IllegalArgumentException} if the body does not fit the table. */
  public List<@Nullable Object> values(byte[] body) {
    try {
      Row row = reader.read(reader.parseBody(body));
      List<@Nullable Object> values = new ArrayList<>();
      rowType
          .getFieldList()
          .forEach(it -> values.add(JavaValues.toJava(row.get(it.getIndex()), it.getType())));
      return values;
    } catch (RowException e) {
      throw new IllegalArgumentException(e.getMessage(), e);
    }
  }

  /** See {@link JsonShape#caseMismatches}. */
  public List<String> caseMismatches(JsonShape body) {
    return body.caseMismatches(rowType);
  }
}
