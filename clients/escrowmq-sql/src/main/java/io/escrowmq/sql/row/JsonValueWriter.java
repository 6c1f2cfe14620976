package io.escrowmq.sql.row;

import static java.util.Objects.requireNonNull;

import java.util.List;
import java.util.Map;
import org.apache.calcite.rel.type.RelDataType;
import org.apache.calcite.rel.type.RelDataTypeField;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.io.JsonStringEncoder;

/** Writes the values of one type as JSON. Thread-safe. */
public final class JsonValueWriter {
  /**
   * The output is limited to the maximum message size, because a query can repeat a long string
   * many times in nested values.
   */
  private static final int MAX_JSON_LENGTH = 4 << 20;

  private final RelDataType rootType;
  private final ScalarText scalars;

  public JsonValueWriter(RelDataType type, ScalarText scalars) {
    this.rootType = type;
    this.scalars = scalars;
  }

  public String toJson(@Nullable Object value) {
    StringBuilder out = new StringBuilder(128);
    write(value, rootType, out);
    return out.toString();
  }

  private void write(@Nullable Object value, RelDataType type, StringBuilder out) {
    if (out.length() > MAX_JSON_LENGTH) {
      throw new RowException("a result is larger than 4 MiB; select fewer or shorter columns");
    }
    if (value == null) {
      out.append("null");
      return;
    }
    switch (ValueKind.of(type)) {
      case ROW -> writeRow((Row) value, type.getFieldList(), out);
      case ARRAY -> writeArray((List<?>) value, requireNonNull(type.getComponentType()), out);
      case MAP -> writeMap((Map<?, ?>) value, requireNonNull(type.getValueType()), out);
      case STRING, BYTES, DATE -> quote(scalars.print(value, type), out);
      case TIMESTAMP -> {
        String quote = scalars.epochUnitMs() == 0 ? "\"" : "";
        out.append(quote).append(scalars.print(value, type)).append(quote);
      }
      default -> out.append(scalars.print(value, type));
    }
  }

  private void writeRow(Row row, List<RelDataTypeField> fields, StringBuilder out) {
    out.append('{');
    for (int i = 0; i < fields.size(); i++) {
      quote(fields.get(i).getName(), out.append(i == 0 ? "" : ","));
      write(row.get(i), fields.get(i).getType(), out.append(':'));
    }
    out.append('}');
  }

  private void writeArray(List<?> list, RelDataType type, StringBuilder out) {
    out.append('[');
    for (int i = 0; i < list.size(); i++) {
      write(list.get(i), type, out.append(i == 0 ? "" : ","));
    }
    out.append(']');
  }

  private void writeMap(Map<?, ?> map, RelDataType type, StringBuilder out) {
    int start = out.append('{').length();
    map.forEach((key, value) -> {
      quote(String.valueOf(key), out.append(out.length() == start ? "" : ","));
      write(value, type, out.append(':'));
    });
    out.append('}');
  }

  private static void quote(String text, StringBuilder out) {
    JsonStringEncoder.getInstance().quoteAsString(text, out.append('"'));
    out.append('"');
  }
}
