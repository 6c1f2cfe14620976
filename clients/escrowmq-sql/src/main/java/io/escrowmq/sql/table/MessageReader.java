package io.escrowmq.sql.table;

import static java.util.Objects.requireNonNull;

import io.escrowmq.sql.expression.Expression;
import io.escrowmq.sql.expression.ExpressionCompiler;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.SqlValues;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.sql.script.TagFilter;
import io.escrowmq.streams.InputMessage;
import io.escrowmq.streams.StreamMessage;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Turns the messages of a topic into rows of a table. A message that does not fit throws {@link
 * RowException}.
 */
public final class MessageReader {
  private final TableDefinition table;
  private final BodyCodec body;
  private final ScalarText scalars;
  private final RequiredColumns required;
  private final Optional<TagFilter> tags;
  private final Map<Integer, Expression> computed = new LinkedHashMap<>();

  public MessageReader(
      TableDefinition table, ScriptSettings settings, ExpressionCompiler expressions) {
    this.table = table;
    this.body = new BodyCodec(table, settings);
    this.scalars = table.scalarText(settings.zone());
    this.required = new RequiredColumns(table, it -> true);
    this.tags = Optional.ofNullable(table.options().get("tags")).map(TagFilter::of);
    for (int i = 0; i < table.columns().size(); i++) {
      if (table.columns().get(i).source() instanceof ColumnDefinition.Computed column
          && (i == table.timeColumn()
              || !ExpressionCompiler.isProcessingTime(column.expression()))) {
        computed.put(i, expressions.compile(column.expression()));
      }
    }
  }

  /**
   * Returns whether a table needs the tags or other metadata of its messages. Reading metadata is
   * slower than reading only bodies, because the broker must unpack record batches.
   */
  public static boolean needsMetadata(TableDefinition table) {
    return table.options().containsKey("tags")
        || table.columns().stream()
            .anyMatch(it -> it.source() instanceof ColumnDefinition.Metadata);
  }

  public boolean accepts(InputMessage<byte[]> message) {
    return tags.isEmpty() || tags.get().matches(message.message().tag());
  }

  /**
   * Parses a message body into the values of the columns that are stored in the body. Thread-safe.
   */
  public Row parseBody(byte[] bytes) {
    try {
      return body.read(bytes);
    } catch (IllegalArgumentException e) {
      throw mismatch(String.valueOf(e.getMessage()));
    }
  }

  /**
   * Returns the table's row for a parsed body: adds the computed columns, and checks the required
   * columns. Only for a table without metadata columns.
   */
  public Row read(Row bodyColumns) {
    return read(bodyColumns, null);
  }

  public Row read(InputMessage<byte[]> message) {
    return read(
        parseBody(Objects.requireNonNullElse(message.message().value(), new byte[0])), message);
  }

  private Row read(Row row, @Nullable InputMessage<byte[]> message) {
    try {
      return required.check(row.size() == table.columns().size() ? row : complete(row, message));
    } catch (IllegalArgumentException e) {
      throw mismatch(String.valueOf(e.getMessage()));
    }
  }

  private Row complete(Row bodyColumns, @Nullable InputMessage<byte[]> message) {
    @Nullable Object[] values = new Object[table.columns().size()];
    int next = 0;
    for (int i = 0; i < values.length; i++) {
      ColumnDefinition column = table.columns().get(i);
      if (column.isInBody()) {
        values[i] = bodyColumns.get(next++);
      } else if (column.source() instanceof ColumnDefinition.Metadata metadata) {
        values[i] = metadata(column, metadata.key(), requireNonNull(message));
      }
    }
    Row row = Row.of(values);
    computed.forEach((index, expression) -> values[index] = expression.evaluate(row));
    return row;
  }

  private @Nullable Object metadata(
      ColumnDefinition column, String key, InputMessage<byte[]> input) {
    StreamMessage<byte[]> message = input.message();
    return switch (key) {
      case "sent" -> input.sent().toEpochMilli();
      case "arrived" -> input.arrived().toEpochMilli();
      case "id" -> parse(input.id(), column);
      case "tag" -> parse(message.tag(), column);
      case "ordering-key" -> parse(message.orderingKey(), column);
      case "keys" ->
          ValueKind.of(column.type()) == ValueKind.ARRAY
              ? message.keys()
              : parse(String.join(" ", message.keys()), column);
      default ->
          parse(
              message
                  .properties()
                  .getOrDefault(
                      key.substring(ColumnDefinition.Metadata.PROPERTY_PREFIX.length()), ""),
              column);
    };
  }

  private @Nullable Object parse(String text, ColumnDefinition column) {
    try {
      return text.isEmpty() ? null : scalars.parse(text, column.type());
    } catch (IllegalArgumentException e) {
      throw mismatch("column " + column.name() + ": " + e.getMessage());
    }
  }

  /**
   * Reads a message of a table that has a PRIMARY KEY. Returns a row of two fields: the message's
   * key, and the table's row, which is null for a deletion.
   */
  public Row readChange(InputMessage<byte[]> input) {
    StreamMessage<byte[]> message = input.message();
    String key =
        message.orderingKey().isEmpty() ? String.join(" ", message.keys()) : message.orderingKey();
    if (key.isEmpty()) {
      throw mismatch(
          "the message has no ordering key; the producer must send the PRIMARY KEY as the ordering key");
    }
    if (isDeletion(message.value(), message.properties())) {
      return Row.of(key, null);
    }
    Row row = read(input);
    String expected = OrderingKeys.of(table, table.primaryKey(), row.select(table.primaryKey()));
    if (!expected.equals(key)) {
      throw mismatch(
          "the ordering key "
              + SqlValues.quote(key)
              + " must equal the PRIMARY KEY "
              + SqlValues.quote(expected));
    }
    return Row.of(key, row);
  }

  /** Returns whether a message of a table with a PRIMARY KEY deletes its key. */
  public static boolean isDeletion(byte @Nullable [] body, Map<String, String> properties) {
    return body == null || body.length == 0 || Boolean.parseBoolean(properties.get("TOMBSTONE"));
  }

  private RowException mismatch(String cause) {
    return new RowException(
        "the message does not fit table "
            + table.name()
            + " (line "
            + table.position().line()
            + "): "
            + cause);
  }
}
