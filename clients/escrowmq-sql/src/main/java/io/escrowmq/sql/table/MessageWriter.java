package io.escrowmq.sql.table;

import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.RowException;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.TableDefinition;
import io.escrowmq.streams.StreamMessage;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Turns rows with all columns of a table into messages. A row that does not fit throws {@link
 * RowException}.
 */
public final class MessageWriter {
  private final TableDefinition table;
  private final List<Integer> orderingKey;
  private final List<Integer> bodyColumns;
  private final List<Integer> metadataColumns;
  private final BodyCodec body;
  private final RequiredColumns required;
  private final Map<String, String> properties;

  public MessageWriter(TableDefinition table, List<Integer> orderingKey, ScriptSettings settings) {
    this.table = table;
    this.orderingKey = orderingKey;
    this.bodyColumns = table.indexesOf(ColumnDefinition::isInBody);
    this.metadataColumns = table.indexesOf(it -> it.isWritable() && !it.isInBody());
    this.body = new BodyCodec(table, settings);
    this.required = new RequiredColumns(table, ColumnDefinition::isWritable);
    this.properties =
        table.isDelivered()
            ? Map.of(
                BodyDeclaration.ID_PROPERTY,
                BodyDeclaration.id(BodyDeclaration.script(table, null)))
            : Map.of();
  }

  public boolean hasMetadata() {
    return !orderingKey.isEmpty() || !metadataColumns.isEmpty() || !properties.isEmpty();
  }

  public byte[] body(Row row) {
    try {
      return body.write(required.check(row).select(bodyColumns));
    } catch (IllegalArgumentException e) {
      throw mismatch(e);
    }
  }

  public StreamMessage<byte[]> message(Row row) {
    try {
      StreamMessage<byte[]> message =
          new StreamMessage<>(
              OrderingKeys.of(table, orderingKey, row.select(orderingKey)),
              "",
              List.of(),
              properties,
              body(row));
      if (message.orderingKey().isEmpty() && !table.primaryKey().isEmpty()) {
        throw new IllegalArgumentException(
            "the PRIMARY KEY is the empty string, which cannot be an ordering key");
      }
      for (int index : metadataColumns) {
        Object value = row.get(index);
        message =
            value == null ? message : withMetadata(message, table.columns().get(index), value);
      }
      return message;
    } catch (IllegalArgumentException e) {
      throw mismatch(e);
    }
  }

  private StreamMessage<byte[]> withMetadata(
      StreamMessage<byte[]> message, ColumnDefinition column, Object value) {
    if (value instanceof List<?> keys) {
      return message.withKeys(
          keys.stream().filter(Objects::nonNull).map(String::valueOf).toArray(String[]::new));
    }
    String key = ((ColumnDefinition.Metadata) column.source()).key();
    String text = table.scalarText(null).print(value, column.type());
    return switch (key) {
      case "tag" -> message.withTag(text);
      case "ordering-key" -> message.withOrderingKey(text);
      case "keys" -> text.isBlank() ? message : message.withKeys(text.strip().split(" +", -1));
      default ->
          message.withProperty(
              key.substring(ColumnDefinition.Metadata.PROPERTY_PREFIX.length()), text);
    };
  }

  private RowException mismatch(IllegalArgumentException cause) {
    return new RowException(
        "the result does not fit table "
            + table.name()
            + " (line "
            + table.position().line()
            + "): "
            + cause.getMessage());
  }
}
