package io.escrowmq.sql.operator;

import static java.util.stream.Collectors.joining;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.expression.TypeConverter;
import io.escrowmq.sql.plan.PlannedQuery;
import io.escrowmq.sql.row.JsonValueWriter;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptPosition;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.table.MessageWriter;
import io.escrowmq.sql.table.OutputReader;
import io.escrowmq.sql.table.RequiredColumns;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.Stream;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.calcite.util.ImmutableBitSet;

/**
 * Translates one INSERT: converts the query's columns to those of the table, and writes the rows.
 */
public final class TableSink {
  private final TranslationContext context;
  private final TableDefinition table;
  private final ScriptPosition position;
  private final Relation result;

  /** For each column of the query, the index of the table column that receives its value. */
  private final List<Integer> targets;

  private final Function<Row, Row> toTableRow;

  /**
   * Translates the INSERT's query. The caller must have renamed the query's columns to the table
   * columns that they fill.
   */
  public TableSink(
      TranslationContext context,
      TableDefinition table,
      PlannedQuery query,
      ScriptPosition position) {
    this.context = context;
    this.table = table;
    this.position = position;
    this.targets = query.names().stream().map(table.columnNames()::indexOf).toList();
    for (int i = 0; i < targets.size(); i++) {
      if (targets.get(i) < 0 || !table.columns().get(targets.get(i)).isWritable()) {
        throw position.refuse(
            "the table "
                + table.name()
                + " has no writable column "
                + query.names().get(i)
                + ", only "
                + String.join(", ", table.rowType(ColumnDefinition::isWritable).getFieldNames()));
      }
    }
    this.result = context.translateQuery(table.name(), query.root());
    result.requireValues(ImmutableBitSet.range(targets.size()), position);
    this.toTableRow =
        ExpressionCompiler.rowOf(
            IntStream.range(0, table.columns().size()).mapToObj(this::value).toList());
    new TimePropertyChecker(result, position, context)
        .checkOutputKey(
            table.name(),
            table.orderingKey().stream().map(targets::indexOf).toList(),
            !table.primaryKey().isEmpty());
  }

  public boolean isUpdating() {
    return result.updateKey() != null;
  }

  /**
   * Returns, by the name of each column that the INSERT fills, the expression that computes the
   * column.
   */
  private Map<String, String> origins() {
    return IntStream.range(0, targets.size())
        .boxed()
        .collect(
            Collectors.toMap(
                it -> table.columnNames().get(targets.get(it)),
                it -> result.columns().get(it).origin()));
  }

  /** Returns the reader of an output, with the {@link #origins} of all its INSERT statements. */
  public static OutputReader reader(
      TranslationContext context, TableDefinition table, List<TableSink> sinks) {
    Map<String, String> origins =
        sinks.stream()
            .filter(it -> it.table.name().equals(table.name()))
            .flatMap(it -> it.origins().entrySet().stream())
            .distinct()
            .sorted(Map.Entry.comparingByValue())
            .collect(
                Collectors.toMap(
                    Map.Entry::getKey, Map.Entry::getValue, (one, other) -> one + "; " + other));
    return new OutputReader(table, origins, context.settings(), context.expressions());
  }

  private Expression value(int index) {
    ColumnDefinition column = table.columns().get(index);
    String location = "column " + column.name() + " of " + table.name();
    int source = targets.indexOf(index);
    if (source < 0) {
      if (table.orderingKey().contains(index)
          || (column.isWritable() && RequiredColumns.isRequired(table, index))) {
        throw position.refuse(location + " needs a value; add it to the INSERT");
      }
      return row -> null;
    }
    try {
      return ExpressionCompiler.withLocation(
          TypeConverter.assign(
              row -> row.get(source), result.columns().get(source).type(), column.type()),
          "line " + position.line() + ", " + location);
    } catch (IllegalArgumentException e) {
      throw position.refuse(location + ": " + e.getMessage());
    }
  }

  /** Sends the rows to the table's topic. */
  public void write() {
    MessageWriter writer = writer();
    String topic = context.output(table.topic());
    Stream<Row> rows = result.rows().map(toTableRow, RowFormat.INSTANCE);
    if (writer.hasMetadata()) {
      rows.map(writer::message, Format.message(TableSources.BODIES)).to(topic);
    } else {
      rows.map(writer::body, TableSources.BODIES).to(topic);
    }
  }

  /**
   * Used by a trial run instead of {@link #write}. Applies the same checks, but sends nothing to
   * the table's topic. Each returned row has three values: the table's name, a JSON object with all
   * writable columns, and whether the result may lack input from before the sample.
   */
  public Stream<Row> preview(SampleBoundary boundary) {
    MessageWriter writer = writer();
    List<Integer> written = table.indexesOf(ColumnDefinition::isWritable);
    JsonValueWriter json =
        new JsonValueWriter(table.rowType(ColumnDefinition::isWritable), table.scalarText(null));
    return result
        .rows()
        .mapWithTime(
            (row, time) -> {
              Row converted = toTableRow.apply(row);
              writer.message(converted);
              return Row.of(
                  table.name(),
                  json.toJson(converted.select(written)),
                  boundary.mayLackInput(result, row, time.toEpochMilli()));
            },
            RowFormat.INSTANCE);
  }

  private MessageWriter writer() {
    if (table.options().containsKey("tags")) {
      throw position.refuse(
          "the option 'tags' filters an input; to set the tag of "
              + table.name()
              + ", add a column with METADATA FROM 'tag'");
    }
    List<Integer> explicit =
        table.indexesOf(
            it -> it.source().equals(new ColumnDefinition.Metadata("ordering-key", false)));
    List<Integer> declared = table.orderingKey().isEmpty() ? explicit : table.orderingKey();
    if (!explicit.isEmpty() && !explicit.equals(declared)) {
      throw position.refuse(
          table.name()
              + " has two ordering keys; remove the column with METADATA FROM 'ordering-key'");
    }
    List<Integer> updateKey = result.updateKey();
    return new MessageWriter(
        table, updateKey == null ? declared : updatingKey(updateKey, declared), context.settings());
  }

  private List<Integer> updatingKey(List<Integer> updateKey, List<Integer> declared) {
    if (updateKey.contains(-1)) {
      throw position.refuse(
          "each result replaces an earlier row, so it needs that row's key; select all columns of GROUP BY, or of PARTITION BY and the row number, unchanged");
    }
    List<Integer> key = updateKey.stream().map(targets::get).sorted().toList();
    if (!declared.isEmpty() && !Set.copyOf(declared).equals(Set.copyOf(key))) {
      throw position.refuse(
          "the results are updated by ("
              + key.stream().map(table.columnNames()::get).collect(joining(", "))
              + "); make these columns the key of "
              + table.name());
    }
    return declared.isEmpty() ? key : declared;
  }
}
