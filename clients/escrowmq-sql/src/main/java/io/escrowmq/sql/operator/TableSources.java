package io.escrowmq.sql.operator;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowFormat;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ParsedScript;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.table.MessageReader;
import io.escrowmq.sql.table.OrderingKeys;
import io.escrowmq.streams.Format;
import io.escrowmq.streams.InputMessage;
import io.escrowmq.streams.Stream;
import io.escrowmq.streams.Table;
import io.escrowmq.streams.Topology;
import io.escrowmq.streams.internal.StepNames;
import io.escrowmq.streams.internal.StoreHints;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Creates the source steps for the tables that a script reads. Each step is created once and then
 * reused, because a topology may read each topic only once.
 */
public final class TableSources {
  /** Passes bodies on without the copies that {@link Format#bytes} makes. */
  static final Format<byte[]> BODIES = Format.of(bytes -> bytes, bytes -> bytes);

  private final Topology topology;
  private final ParsedScript script;
  private final ExpressionCompiler expressions;
  private final KeyScales keyScales;
  private final LongAdder filtered;
  private final Map<String, TableDefinition> read = new LinkedHashMap<>();
  private final Map<String, Stream<Row>> streams = new HashMap<>();
  private final Map<String, LookupTable> lookups = new HashMap<>();
  private final Map<String, SharedTopic> sharedTopics = new HashMap<>();

  /**
   * The table of a lookup join, with the newest message of each key. The messages are stored
   * unparsed, so that a changed script may declare other columns; {@code row} parses a message.
   */
  record LookupTable(
      Table<String, InputMessage<byte[]>> table, Function<InputMessage<byte[]>, Row> row) {}

  TableSources(
      Topology topology,
      ParsedScript script,
      ExpressionCompiler expressions,
      KeyScales keyScales,
      LongAdder filtered) {
    this.topology = topology;
    this.script = script;
    this.expressions = expressions;
    this.keyScales = keyScales;
    this.filtered = filtered;
  }

  /** Returns the tables that the translated queries read. */
  public List<TableDefinition> tables() {
    return List.copyOf(read.values());
  }

  public boolean isLookedUp(TableDefinition table) {
    return lookups.containsKey(table.name());
  }

  List<RelationColumn> columns(TableDefinition table) {
    List<RelationColumn> columns = new ArrayList<>();
    for (ColumnDefinition column : table.columns()) {
      String origin =
          table.topic()
              + (column.source() instanceof ColumnDefinition.Metadata metadata
                  ? "@" + metadata.key()
                  : "." + column.name());
      columns.add(
          new RelationColumn(
              column.name(),
              column.type(),
              origin,
              columns.size() == table.timeColumn()
                  ? RelationColumn.Role.EVENT_TIME
                  : RelationColumn.Role.VALUE));
    }
    for (int i = 0; i < columns.size(); i++) {
      RelationColumn column = columns.get(i);
      if (table.columns().get(i).source() instanceof ColumnDefinition.Computed computed) {
        columns.set(
            i,
            new RelationColumn(
                column.name(),
                column.type(),
                keyScales.addExpression(computed.expression(), columns),
                ExpressionCompiler.isProcessingTime(computed.expression())
                    ? RelationColumn.Role.PROCESSING_TIME
                    : column.role()));
      }
    }
    return columns;
  }

  /** Returns the rows of a table without a primary key. */
  Stream<Row> rows(TableDefinition table) {
    return streams.computeIfAbsent(table.name(), name -> open(table));
  }

  private Stream<Row> open(TableDefinition table) {
    MessageReader reader = reader(table);
    if (MessageReader.needsMetadata(table)
        || script.tables().stream().filter(it -> it.topic().equals(table.topic())).count() > 1) {
      return sharedTopics
          .computeIfAbsent(
              table.topic(),
              topic -> new SharedTopic(topology.stream(topic, Format.input(BODIES)), filtered))
          .add(reader, table.timeColumn());
    }
    SourceBodyFormat bodies = new SourceBodyFormat(reader);
    Stream<Row> rows =
        topology.stream(table.topic(), bodies).map(bodies::toRow, RowFormat.INSTANCE);
    return table.timeColumn() < 0
        ? rows
        : rows.timestamps(row -> Instant.ofEpochMilli(row.getLong(table.timeColumn())));
  }

  LookupTable lookup(TableDefinition table) {
    return lookups.computeIfAbsent(
        table.name(),
        name -> {
          MessageReader reader = reader(table);
          StoreHints.of(topology).preloadedTables().add(table.topic());
          loadInto(StepNames.of("table", table.topic()), table, 0);
          return new LookupTable(
              topology.table(
                  table.topic(),
                  message -> (String) requireNonNull(reader.readChange(message).get(0)),
                  Format.text(),
                  Format.input(BODIES)),
              reader::read);
        });
  }

  /** Gives a store all messages of a table, also if the store is new or has another revision. */
  void loadInto(String store, TableDefinition table, int revision) {
    keyScales.addTable(table);
    StoreHints.of(topology).tableLoads().add(store, table.topic(), revision);
  }

  /**
   * Returns the changes of a table with a primary key: the key, and the row or null. The event time
   * of a deletion is its message's send time.
   */
  Stream<Row> changelog(TableDefinition table) {
    return streams.computeIfAbsent(
        table.name(),
        name -> {
          MessageReader reader = reader(table);
          Stream<InputMessage<byte[]>> messages =
              topology.stream(table.topic(), Format.input(BODIES));
          topology.readFromOldest(table.topic());
          return messages
              .map(
                  it -> Row.of(reader.readChange(it), it.sent().toEpochMilli()), RowFormat.INSTANCE)
              .timestamps(it ->
                  Instant.ofEpochMilli(
                      it.getRow(0).get(1) instanceof Row row && table.timeColumn() >= 0
                          ? row.getLong(table.timeColumn())
                          : it.getLong(1)))
              .map(it -> it.getRow(0), RowFormat.INSTANCE);
        });
  }

  /**
   * Returns the ordering key that a table row with these primary key values has, or null if one of
   * the values is NULL.
   */
  @Nullable String keyText(TableDefinition table, Row values) {
    return values.asList().contains(null)
        ? null
        : OrderingKeys.of(table, table.primaryKey(), values);
  }

  private MessageReader reader(TableDefinition table) {
    boolean keyed = !table.primaryKey().isEmpty();
    if (keyed && table.options().containsKey("tags")) {
      throw table
          .position()
          .refuse("a table with a PRIMARY KEY reads its whole topic; remove 'tags'");
    }
    if (read.values().stream()
        .anyMatch(
            it -> it.topic().equals(table.topic()) && (keyed || !it.primaryKey().isEmpty()))) {
      throw table
          .position()
          .refuse(
              "the topic "
                  + table.topic()
                  + " has a PRIMARY KEY, so a job can read it through only one table and one kind of join; use a second job");
    }
    read.put(table.name(), table);
    return new MessageReader(table, script.settings(), expressions);
  }
}
