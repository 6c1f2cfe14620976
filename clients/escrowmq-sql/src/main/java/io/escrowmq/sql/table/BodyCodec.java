package io.escrowmq.sql.table;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escrowmq.sql.row.JsonRowReader;
import io.escrowmq.sql.row.JsonValueWriter;
import io.escrowmq.sql.row.Row;
import io.escrowmq.sql.row.ScalarText;
import io.escrowmq.sql.row.ValueKind;
import io.escrowmq.sql.script.ColumnDefinition;
import io.escrowmq.sql.script.ScriptSettings;
import io.escrowmq.sql.script.TableDefinition;
import org.apache.calcite.avatica.util.ByteString;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;

/** Reads and writes the body columns of a table, in the format {@code json} or {@code raw}. */
final class BodyCodec {
  private final boolean isRaw;
  private final RelDataType rowType;
  private final ScalarText scalars;
  private final JsonRowReader reader;
  private final JsonValueWriter writer;

  BodyCodec(TableDefinition table, ScriptSettings settings) {
    this.isRaw = table.isRaw();
    this.rowType = table.rowType(ColumnDefinition::isInBody);
    this.scalars = table.scalarText(settings.zone());
    this.reader = new JsonRowReader(rowType, scalars);
    this.writer = new JsonValueWriter(rowType, scalars);
  }

  /** Throws {@link IllegalArgumentException} if the body does not fit the columns. */
  Row read(byte[] body) {
    if (rowType.getFieldCount() == 0 || (isRaw && body.length == 0)) {
      return Row.nulls(rowType.getFieldCount());
    } else if (!isRaw) {
      return reader.read(body);
    }
    RelDataTypeField column = rowType.getFieldList().get(0);
    try {
      return Row.of(
          ValueKind.of(column.getType()) == ValueKind.BYTES
              ? new ByteString(body)
              : scalars.parse(ScalarText.decode(body), column.getType()));
    } catch (IllegalArgumentException e) {
      throw new IllegalArgumentException("column " + column.getName() + ": " + e.getMessage(), e);
    }
  }

  byte[] write(Row row) {
    if (!isRaw) {
      return writer.toJson(row).getBytes(UTF_8);
    }
    Object value = row.get(0);
    if (value == null) {
      return new byte[0];
    }
    return value instanceof ByteString bytes
        ? bytes.getBytes()
        : scalars.print(value, rowType.getFieldList().get(0).getType()).getBytes(UTF_8);
  }
}
