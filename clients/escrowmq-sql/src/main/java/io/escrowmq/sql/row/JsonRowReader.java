package io.escrowmq.sql.row;

import static java.util.Objects.requireNonNull;

import java.io.StringWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.calcite.rel.type.RelDataType;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonGenerator;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.ObjectReadContext;
import tools.jackson.core.ObjectWriteContext;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.core.sym.PropertyNameMatcher;
import tools.jackson.core.util.JsonRecyclerPools;
import tools.jackson.core.util.Named;

/** Reads a JSON object as a row. Decimals never pass through a double. Thread-safe. */
public final class JsonRowReader {
  private static final JsonFactory JSON =
      JsonFactory.builder().recyclerPool(JsonRecyclerPools.threadLocalPool()).build();

  private final ScalarText scalars;
  private final ValueReader root;

  /** Reads the value that begins at the parser's current token. */
  private interface ValueReader {
    Object readPresent(JsonParser in);

    default @Nullable Object read(JsonParser in) {
      return in.currentToken() == JsonToken.VALUE_NULL ? null : readPresent(in);
    }
  }

  public JsonRowReader(RelDataType rowType, ScalarText scalars) {
    this.scalars = scalars;
    this.root = rowReader(rowType, "column ");
  }

  public static JsonParser parser(byte[] body) {
    return JSON.createParser(ObjectReadContext.empty(), body);
  }

  /** Throws {@link IllegalArgumentException} if the body does not fit the row type. */
  public Row read(byte[] body) {
    try (JsonParser in = parser(body)) {
      if (in.nextToken() != JsonToken.START_OBJECT) {
        throw new IllegalArgumentException(
            "the body is "
                + (body.length == 0 ? "empty" : "not a JSON object")
                + "; read such messages with 'format' = 'raw'");
      }
      Row row = (Row) root.readPresent(in);
      if (in.nextToken() != null) {
        throw new IllegalArgumentException(
            "the body has more than one JSON value; send one object in each message");
      }
      return row;
    } catch (JacksonException e) {
      throw new IllegalArgumentException(
          "the body is not valid JSON: "
              + (body.length > 0 && body[0] == 0
                  ? "it begins with a zero byte, like the header of a schema registry; send plain JSON"
                  : e.getOriginalMessage()),
          e);
    }
  }

  private ValueReader reader(RelDataType type) {
    return switch (ValueKind.of(type)) {
      case ROW -> rowReader(type, "field ");
      case ARRAY -> arrayReader(reader(requireNonNull(type.getComponentType())));
      case MAP -> mapReader(reader(requireNonNull(type.getValueType())));
      case STRING ->
          in ->
              SqlValues.varchar(
                  in.currentToken().isStructStart() ? jsonText(in) : in.getString(), type);
      case INTEGER ->
          in -> isLong(in) ? SqlValues.integer(in.getLongValue(), type) : scalar(in, type);
      case TIMESTAMP ->
          in ->
              scalars.epochUnitMs() == 1 && type.getPrecision() >= 3 && isLong(in)
                  ? Timestamps.checked(in.getLongValue())
                  : scalar(in, type);
      default -> in -> scalar(in, type);
    };
  }

  private static boolean isLong(JsonParser in) {
    return in.currentToken() == JsonToken.VALUE_NUMBER_INT
        && in.getNumberType() != JsonParser.NumberType.BIG_INTEGER;
  }

  private Object scalar(JsonParser in, RelDataType type) {
    if (in.currentToken().isStructStart()) {
      throw unexpected(in, SqlTypes.name(type));
    }
    return scalars.parse(in.getString(), type);
  }

  private static String jsonText(JsonParser in) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = JSON.createGenerator(ObjectWriteContext.empty(), text)) {
      do {
        if (in.currentToken().isNumeric()) {
          out.writeNumber(in.getString());
        } else {
          out.copyCurrentEvent(in);
        }
      } while (!out.streamWriteContext().inRoot() && in.nextToken() != null);
    }
    return text.toString();
  }

  private ValueReader rowReader(RelDataType type, String label) {
    List<String> names = type.getFieldNames();
    PropertyNameMatcher matcher =
        JSON.constructNameMatcher(names.stream().map(Named::fromString).toList(), false);
    List<ValueReader> readers =
        type.getFieldList().stream().map(it -> reader(it.getType())).toList();
    return in -> {
      if (!in.isExpectedStartObjectToken()) {
        throw unexpected(in, "an object");
      }
      @Nullable Object[] values = new Object[readers.size()];
      for (int index = in.nextNameMatch(matcher);
          index != PropertyNameMatcher.MATCH_END_OBJECT;
          index = in.nextNameMatch(matcher)) {
        in.nextToken();
        if (index < 0) {
          in.skipChildren();
        } else if (values[index] != null) {
          throw duplicate(names.get(index));
        } else {
          try {
            values[index] = readers.get(index).read(in);
          } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(label + names.get(index) + ": " + e.getMessage(), e);
          }
        }
      }
      return Row.of(values);
    };
  }

  private static ValueReader arrayReader(ValueReader elements) {
    return in -> {
      if (!in.isExpectedStartArrayToken()) {
        throw unexpected(in, "an array");
      }
      List<@Nullable Object> list = new ArrayList<>();
      while (in.nextToken() != JsonToken.END_ARRAY) {
        list.add(elements.read(in));
      }
      return list;
    };
  }

  private static ValueReader mapReader(ValueReader values) {
    return in -> {
      if (!in.isExpectedStartObjectToken()) {
        throw unexpected(in, "an object");
      }
      Map<String, @Nullable Object> map = new TreeMap<>();
      for (String name = in.nextName(); name != null; name = in.nextName()) {
        in.nextToken();
        if (map.put(name, values.read(in)) != null) {
          throw duplicate(name);
        }
      }
      return map;
    };
  }

  private static IllegalArgumentException duplicate(String name) {
    return new IllegalArgumentException("the member " + SqlValues.quote(name) + " occurs twice");
  }

  private static IllegalArgumentException unexpected(JsonParser in, String expected) {
    return new IllegalArgumentException(
        "expected " + expected + ", but found " + SqlValues.quote(jsonText(in)));
  }
}
