package io.escrowmq.sql.table;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.expression.StringHasher;
import io.escrowmq.sql.row.SqlTypes;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.TableDefinition;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/**
 * Prints the part of a table's declaration that determines how a message body is read. A delivery
 * stores this text, to read waiting results after the table has changed.
 */
public final class BodyDeclaration {
  /** The property in which a result of a delivered table has the {@link #id} of its declaration. */
  public static final String ID_PROPERTY = "sql-declaration";

  private static final int ID_LENGTH = 12;

  private BodyDeclaration() {}

  /**
   * Returns a script that declares only the body columns, as a delivered table. Stored messages
   * have the hash of this text, so the text must not change.
   *
   * @param zone null for the results of a query, whose times always have an offset
   */
  public static String script(TableDefinition table, @Nullable ZoneId zone) {
    return "%sCREATE TABLE %s (%s) WITH (%s'deliver-to' = 'destination');"
        .formatted(
            zone == null ? "" : "SET 'table.local-time-zone' = '" + zone + "'; ",
            quote(table.name()),
            bodyOf(table).columns().stream()
                .map(it ->
                    quote(it.name()) + " " + type(it.type()) + (it.notNull() ? " NOT NULL" : ""))
                .collect(joining(", ")),
            Stream.of("topic", "format", "epoch")
                .filter(table.options()::containsKey)
                .map(it -> "'" + it + "' = '" + table.options().get(it) + "', ")
                .collect(joining()));
  }

  public static String id(String script) {
    return StringHasher.hex("SHA-256", script).substring(0, ID_LENGTH);
  }

  /**
   * Returns the table with only its body columns. The columns of its key and watermark become NOT
   * NULL.
   */
  static TableDefinition bodyOf(TableDefinition table) {
    List<ColumnDefinition> columns = new ArrayList<>();
    for (int index : table.indexesOf(ColumnDefinition::isInBody)) {
      ColumnDefinition column = table.columns().get(index);
      columns.add(
          new ColumnDefinition(
              column.name(),
              column.position(),
              column.type(),
              RequiredColumns.isRequired(table, index),
              column.source()));
    }
    return new TableDefinition(
        table.name(), table.position(), columns, List.of(), -1, 0, table.options());
  }

  /** Unlike {@link SqlTypes#name}, quotes the names of fields. */
  private static String type(RelDataType type) {
    return switch (ValueKind.of(type)) {
      case ARRAY -> "ARRAY<" + type(requireNonNull(type.getComponentType())) + ">";
      case MAP -> "MAP<STRING, " + type(requireNonNull(type.getValueType())) + ">";
      case ROW ->
          type.getFieldList().stream()
              .map(it -> quote(it.getName()) + " " + type(it.getType()))
              .collect(joining(", ", "ROW<", ">"));
      default -> SqlTypes.name(type);
    };
  }

  private static String quote(String name) {
    return "`" + name.replace("`", "``") + "`";
  }
}
