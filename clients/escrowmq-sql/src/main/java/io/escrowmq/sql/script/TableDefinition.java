package io.escrowmq.sql.script;

import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlTypes;
import java.time.ZoneId;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;

/**
 * A CREATE TABLE statement, or the table that an INSERT into an undeclared name implies.
 *
 * @param primaryKey the indexes of the key's columns; empty if there is no key
 * @param timeColumn the index of the WATERMARK column, or -1
 * @param graceMs the interval that the WATERMARK clause subtracts from its column
 */
public record TableDefinition(
    String name,
    ScriptPosition position,
    List<ColumnDefinition> columns,
    List<Integer> primaryKey,
    int timeColumn,
    long graceMs,
    Map<String, String> options)
    implements ScriptStatement {
  public TableDefinition {
    TableOptions.checkTopic(options.getOrDefault("topic", name), position);
  }

  public String topic() {
    return options.getOrDefault("topic", name);
  }

  public boolean isRaw() {
    return "raw".equals(options.get("format"));
  }

  public boolean isDelivered() {
    return options.containsKey("deliver-to");
  }

  public List<String> columnNames() {
    return columns.stream().map(ColumnDefinition::name).toList();
  }

  public List<Integer> indexesOf(Predicate<ColumnDefinition> test) {
    return IntStream.range(0, columns.size())
        .filter(i -> test.test(columns.get(i)))
        .boxed()
        .toList();
  }

  /** Returns the row type of the columns that pass a test. */
  public RelDataType rowType(Predicate<ColumnDefinition> test) {
    List<ColumnDefinition> chosen = columns.stream().filter(test).toList();
    return SqlTypes.row(
        chosen.stream().map(ColumnDefinition::name).toList(),
        chosen.stream().map(ColumnDefinition::type).toList());
  }

  /**
   * Returns the indexes of the columns that form the ordering key of written messages: those in the
   * option {@code 'ordering-key'}, or else the primary key. An index is -1 if the option names an
   * unknown column.
   */
  public List<Integer> orderingKey() {
    String option = options.get("ordering-key");
    return option == null
        ? primaryKey
        : Arrays.stream(option.split("[,;]", -1))
            .map(it -> columnNames().indexOf(it.strip()))
            .toList();
  }

  public ScalarText scalarText(@Nullable ZoneId zone) {
    long epochUnitMs =
        switch (options.getOrDefault("epoch", "")) {
          case "millis" -> 1;
          case "seconds" -> 1_000;
          default -> 0;
        };
    return new ScalarText(zone, epochUnitMs);
  }

  public TableDefinition withColumns(List<ColumnDefinition> resolved) {
    return new TableDefinition(name, position, resolved, primaryKey, timeColumn, graceMs, options);
  }
}
